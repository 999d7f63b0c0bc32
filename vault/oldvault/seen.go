package oldvault

import (
	"encoding/binary"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/vault/local"
)

// This file holds the list of the old vault's entries and undos that a move has seen. An off-site copy may have
// others: those of a machine that was set back, or those after the time up to which the move has read the copy.

// Source is the vault whose data a finished move has carried into another.
type Source struct {
	Vault   ident.CID            // undefined for none
	Whole   bool                 // the move has carried all that it has seen
	HasSeen func(ident.CID) bool // takes an entry, or the release of an undo
}

const (
	prefixSize = 8 // bytes of an entry's hash in the list
	seenLimit  = 20_000_000 * prefixSize
)

func seenFile(h local.Home, filled ident.CID) string {
	return filepath.Join(NoteDir(h), filled.Hex()+".entries")
}

func prefixOf(entry ident.CID) uint64 {
	hash := entry.Hash()
	return binary.BigEndian.Uint64(hash[:])
}

// NoteSeen replaces the list of the move that has filled a vault.
func NoteSeen(h local.Home, filled ident.CID, entries []ident.CID) error {
	list := make([]byte, 0, len(entries)*prefixSize)
	for _, entry := range entries {
		list = binary.BigEndian.AppendUint64(list, prefixOf(entry))
	}
	if err := linkguard.MkdirAll(NoteDir(h), 0o700); err != nil {
		return err
	}
	return atomicfile.WriteFile(seenFile(h, filled), list, 0o600)
}

// LacksSeen reports whether no list was made.
func LacksSeen(h local.Home, filled ident.CID) bool {
	_, err := os.Lstat(seenFile(h, filled))
	return errors.Is(err, fs.ErrNotExist)
}

// Seen returns the test of whether the list has an entry. It reads the list at its first use.
// An entry counts as not seen if the list is lost or damaged.
func Seen(h local.Home, filled ident.CID) func(entry ident.CID) bool {
	sorted := sync.OnceValue(func() (prefixes []uint64) {
		list, _ := local.ReadLimited(seenFile(h, filled), seenLimit)
		for ; len(list) >= prefixSize; list = list[prefixSize:] {
			prefixes = append(prefixes, binary.BigEndian.Uint64(list))
		}
		slices.Sort(prefixes)
		return prefixes
	})
	return func(entry ident.CID) bool {
		_, found := slices.BinarySearch(sorted(), prefixOf(entry))
		return found
	}
}
