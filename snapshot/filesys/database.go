package filesys

import (
	"bytes"
	"encoding/binary"

	"holdfast/internal/sqlitefile"
	"holdfast/snapshot"
)

// This file holds the rule for SQLite's journals in a restore. SQLite applies any journal of the right name, and one of
// another state of the database damages it. So only the database is selected and judged. The snapshot's journals are written
// after it is in place, and the target's are moved aside when it is replaced.
//
// SPEC: A database and its `-wal`, `-journal` and `-shm` files are restored as one unit.

// IndexVersion begins the index of a -wal.
const IndexVersion = 3007000

// ShowsDatabase reports whether a name is a database's, by its own first bytes or by those of a journal. Encryption hides
// only the former.
func (f *Folder) ShowsDatabase(name string) bool {
	index := binary.NativeEndian.AppendUint32(nil, IndexVersion)
	return snapshot.IsDatabase(f.Start(name)) || sqlitefile.IsJournal(f.Start(name+"-wal")) || sqlitefile.IsJournal(f.Start(name+"-journal")) ||
		bytes.HasPrefix(f.Start(name+snapshot.IndexSuffix), index)
}

// Start returns the first bytes of a regular file; none if it cannot be read.
func (f *Folder) Start(name string) []byte {
	file, err := f.OpenSource(name)
	if err != nil {
		return nil
	}
	file.keepLocks = file.keepLocks || f.on == nil // a program that restores may have the database open itself
	defer file.Close()
	p := make([]byte, 16)
	n, _ := file.ReadAt(p, 0)
	return p[:n]
}
