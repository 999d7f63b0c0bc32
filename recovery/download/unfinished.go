package download

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/system/linkguard"
	"holdfast/offsite/firstupload"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
)

// This file tells whether a vault's first upload has finished, and which vaults came before and after it.

// Unfinished describes a first upload that has not brought its newest snapshots, or may not have. It is zero for any other copy.
type Unfinished struct {
	Awaited []ident.CID    // the entries that the note names, and the copy lacks
	Earlier []EarlierVault // at the same place, the last written first
	// InDoubt has the earlier vaults in the place of Earlier, if the copy has no valid note to tell how the upload has ended.
	InDoubt []EarlierVault
}

// EarlierVault is a vault whose copy began before another's. Its kit may restore more.
type EarlierVault struct {
	ID   ident.CID
	Last time.Time // when its newest entry arrived
}

// Successor is a younger vault in the copy that has gone on after this one's last entry, as after a move.
// The two may overlap, since a replaced machine may have run for a while.
type Successor struct {
	Began        time.Time // zero if there is none
	IsUnfinished bool      // so it may have less than this one
}

// Unfinished is called after Open has returned.
func (c *Copy) Unfinished() Unfinished { return c.unfinished(c.Vault, c.note) }

// SPEC: If an earlier vault lies at the same place and neither name has a valid note, a recovery warns and names that vault.
func (l *listing) unfinished(vault ident.CID, note firstupload.Note) Unfinished {
	if !note.Exists {
		return Unfinished{InDoubt: l.earlierThan(vault)}
	}
	if awaited := note.Awaited(l.of(vault).lists); len(awaited) > 0 {
		return Unfinished{Awaited: awaited, Earlier: l.earlierThan(vault)}
	}
	return Unfinished{}
}

func (l *listing) earlierThan(vault ident.CID) (all []EarlierVault) {
	own := l.of(vault)
	for id, s := range l.vaults {
		last := s.lastEntry()
		hasBackups := s.hasCharter() && !last.IsZero()
		isEarlier := id != vault && !s.first.After(own.first)
		if hasBackups && isEarlier {
			all = append(all, EarlierVault{id, last})
		}
	}
	slices.SortFunc(all, func(a, b EarlierVault) int { return b.Last.Compare(a.Last) })
	return all
}

// UnfinishedIn is Copy.Unfinished for a folder that is read as a volume. It lists the folder only if that is a copy,
// and has an open note, or several vaults and no note.
func UnfinishedIn(ctx context.Context, dir string, vault ident.CID) (Unfinished, error) {
	has := func(name string) bool {
		_, absent := os.Lstat(filepath.Join(dir, filepath.FromSlash(name)))
		return absent == nil
	}
	if !has(layout.Marker) && !has(layout.Probes) {
		return Unfinished{}, nil
	}
	vaults, _ := os.ReadDir(filepath.Join(dir, layout.Ledgers)) // the recovery reports a ledger that cannot be read
	isShared := len(vaults) > 1 && has(layout.LedgerOf(vault))
	if !isShared && !has(firstupload.Name(vault)) && !has(firstupload.SpareName(vault)) {
		return Unfinished{}, nil
	}
	at, err := remote.ParseAddress(dir)
	if err != nil {
		return Unfinished{}, err
	}
	conn, err := remote.OpenToRead(at, remote.Credentials{}, remote.Options{})
	if err != nil {
		return Unfinished{}, err
	}
	defer conn.Close()
	note, err := firstupload.Read(ctx, conn, vault, time.Time{})
	hasFinished := note.Exists && len(note.Entries) == 0
	if err != nil || hasFinished {
		return Unfinished{}, err
	}
	l, err := list(ctx, conn, time.Time{})
	return l.unfinished(vault, note), err
}

// readNotes reads the notes of the vault and of its successors. An unfinished successor must not hide a finished one.
func (c *Copy) readNotes(ctx context.Context) (err error) {
	if c.note, err = firstupload.Read(ctx, c.cfg.Store, c.Vault, c.cfg.AsOf); err != nil {
		return err
	}
	for _, id := range c.successors() {
		next := c.of(id)
		note, err := firstupload.Read(ctx, c.cfg.Store, id, time.Time{})
		c.Successor = Successor{Began: next.first, IsUnfinished: len(note.Awaited(next.lists)) > 0}
		if !c.Successor.IsUnfinished {
			return err
		}
	}
	return nil
}

// keepNote puts the note into the download, which may later be read as a copy of its own.
func (c *Copy) keepNote() error {
	path := c.path(firstupload.Name(c.Vault))
	if len(c.Unfinished().Awaited) > 0 {
		return write(path, c.note.File)
	}
	if err := linkguard.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
