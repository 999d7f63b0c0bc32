package archiver

import (
	"context"
	"encoding/binary"
	"errors"
	"io/fs"
	"slices"
	"strings"

	"holdfast/internal/sqlitefile"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

// errLaterJournal says that a journal belongs to a later state of its database, and would damage the stored one.
var errLaterJournal = errors.New("it was written after its database was stored")

// storedAs says how a file was stored, and so what becomes of its journals.
type storedAs int

const (
	storedPlain  storedAs = iota // they are stored as they are
	storedAtRest                 // they are stored as long as they hold no data
	storedCopy                   // they are left out
)

// journaled is a file that has a journal beside it, by the names.
type journaled struct {
	known  chan struct{} // nil until the walk hands the file to a reader; closed once stored is set
	stored storedAs
}

// settle tells the walk whether the journals are needed. The first call counts.
func (d *journaled) settle(as storedAs) {
	if d == nil {
		return
	}
	select {
	case <-d.known:
	default:
		d.stored = as
		close(d.known)
	}
}

// noteJournals finds the names of a folder that have journals.
func (r *archiving) noteJournals(d *pendingDir, names []string) {
	if r.sink == nil || r.options.CopyDatabase == nil {
		return
	}
	for _, name := range names {
		if database, ok := snapshot.DatabaseOf(name); ok {
			if d.journaled == nil {
				d.journaled = map[string]*journaled{}
			}
			d.journaled[database] = &journaled{}
		}
	}
}

// withJournal returns nil unless a file has a journal. Then it must be read: its changes may lie only there.
func (r *archiving) withJournal(v *visit) *journaled {
	if v.named() && r.options.CopyDatabase != nil { // its folder was not listed
		for _, suffix := range snapshot.JournalSuffixes() {
			if _, err := v.in.Lstat(v.name + suffix); err == nil {
				r.noteJournals(v.parent, []string{v.nodeName() + suffix})
			}
		}
	}
	d := v.parent.journaled[v.nodeName()]
	if d != nil {
		d.known = make(chan struct{})
	}
	return d
}

// neededJournals returns the journals of a database that was given by itself, if the stored file lacks their data.
func (v *visit) neededJournals(ctx context.Context) (needed []visit) {
	for _, suffix := range snapshot.JournalSuffixes() {
		journal := visit{in: v.in, name: v.name + suffix, parent: v.parent}
		if journal.isJournalOf(ctx, storedPlain) && holdsData(v.in, journal.name) {
			needed = append(needed, journal)
		}
	}
	return needed
}

// visitJournalsBefore keeps a folder's names in order. It stores the journals that sort before the next given name, or
// all if that is empty, and returns those that sort after it.
func (r *archiving) visitJournalsBefore(ctx context.Context, journals []visit, next string) (later []visit) {
	slices.SortFunc(journals, func(a, b visit) int { return strings.Compare(a.name, b.name) })
	for _, v := range journals {
		switch {
		case next == "" || v.name < next:
			r.visit(ctx, v)
		case v.name > next:
			later = append(later, v)
		}
	}
	return later
}

// isJournalOf reports whether a name is a journal of a database that is stored in some way. A database sorts before its
// journals, so the walk can wait here until that is known.
func (v *visit) isJournalOf(ctx context.Context, as storedAs) bool {
	if v.parent.journaled == nil {
		return false
	}
	database, ok := snapshot.DatabaseOf(v.nodeName())
	d := v.parent.journaled[database]
	if !ok || d == nil || d.known == nil {
		return false
	}
	select {
	case <-d.known:
		return d.stored == as && isSQLites(v.in, v.name)
	case <-ctx.Done():
		return false
	}
}

// isSQLites tells a journal or its index from a user's file or folder of that name. One that has gone was SQLite's.
func isSQLites(f *filesys.Folder, name string) bool {
	info, err := f.Lstat(name)
	if err != nil || !info.Mode().IsRegular() {
		return filesys.IsGone(err)
	}
	file, err := f.OpenSource(name)
	if err != nil {
		return filesys.IsGone(err)
	}
	defer file.Close()
	var start [8]byte
	_, _ = file.ReadAt(start[:], 0) // an unused one is empty, or begins with zeros
	return sqlitefile.IsJournal(start[:]) || start == [8]byte{} || binary.NativeEndian.Uint32(start[:]) == filesys.IndexVersion
}

// hasDataInJournal reports whether a journal beside a file holds data.
func hasDataInJournal(f *filesys.Folder, name string) bool {
	return slices.ContainsFunc(snapshot.JournalSuffixes(), func(suffix string) bool { return holdsData(f, name+suffix) })
}

func holdsData(f *filesys.Folder, journal string) bool {
	info, err := f.Lstat(journal)
	return err == nil && info.Mode().IsRegular() && sqlitefile.HoldsData(f.Start(journal), info.Size())
}

// journalStates describes the journals of a database, in the order of JournalSuffixes; nil stands for a missing one.
func journalStates(f *filesys.Folder, database string) (all []fs.FileInfo) {
	for _, suffix := range snapshot.JournalSuffixes() {
		info, _ := f.Lstat(database + suffix)
		all = append(all, info)
	}
	return all
}

func sameState(before, after fs.FileInfo) bool {
	if before == nil || after == nil {
		return before == nil && after == nil
	}
	return !touched(before, after)
}

// dropJournal leaves out a journal that the stored database does not need.
func (r *archiving) dropJournal(ctx context.Context, j fileJob) {
	j.journaled.settle(storedPlain)
	r.report.Tell(snapshot.Event{Path: j.path, Type: snapshot.File, Action: snapshot.Vanished})
	j.in.Release()
	j.dir.drop(ctx, j.slot)
}
