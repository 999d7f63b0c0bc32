package ownstore

import (
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/typed"
	"holdfast/node/nodeconfig"
	"holdfast/store/seats"
)

// This file holds how an older copy of a folder is told from the folder itself, before any seat runs from it. A seat's
// stamp is the time of its newest ledger entry. It goes to the seat's folder first, so the home's is never ahead.
//
// SPEC: A copy that lacks what this machine has stored since is refused, unless you add `--accept-loss`.

const stampName = "stamp"

func (s Store) stampFile(seat seats.Seat) string { return s.file(seat.Name() + "." + stampName) }

// noteStamp returns the stamp that is noted now, given the last one. A failure only lets an older copy pass.
func (s Store) noteStamp(l seats.Layout, seat seats.Seat, last int64) (stamp int64) {
	ledgers := os.DirFS(filepath.Join(l.NodeDir(seat), nodeconfig.VolumeName, nodeconfig.LedgerName))
	entries, _ := fs.Glob(ledgers, "*/entry") // the pattern is valid
	for _, dir := range entries {
		if info, err := fs.Stat(ledgers, dir); err == nil {
			stamp = max(stamp, info.ModTime().UnixNano())
		}
	}
	if stamp == 0 || stamp == last {
		return last
	}
	for _, file := range []string{filepath.Join(l.NodeDir(seat), stampName), s.stampFile(seat)} {
		if readStamp(file) != stamp && atomicfile.WriteFile(file, strconv.AppendInt(nil, stamp, 10), 0o600) != nil {
			return last
		}
	}
	return stamp
}

// readStamp returns 0 for one that is missing or damaged.
func readStamp(file string) int64 {
	text, _ := typed.ReadFile(file, 64)
	stamp, _ := strconv.ParseInt(string(text), 10, 64)
	return stamp
}

// isOlder reports whether the files of a folder at a path are from before this home last saw it change.
func (s Store) isOlder(l seats.Layout, f seats.Folder, path string) bool {
	there := l.WithPath(f.ID, path)
	for _, seat := range l.In(f) {
		if readStamp(filepath.Join(there.NodeDir(seat), stampName)) < readStamp(s.stampFile(seat)) {
			return true
		}
	}
	return false
}
