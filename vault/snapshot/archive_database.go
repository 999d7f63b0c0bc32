package snapshot

import (
	"bytes"
	"context"
	"encoding/binary"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// This file holds the rule for SQLite databases: one is stored as a consistent copy without its journals, or else as a
// plain file with them, and marked as changed.

// IsDatabase reports whether a file that begins with these bytes is an SQLite database.
func IsDatabase(start []byte) bool { return bytes.HasPrefix(start, []byte("SQLite format 3\x00")) }

// JournalSuffixes make the names of the files in which SQLite keeps transactions beside a database.
func JournalSuffixes() []string { return []string{"-journal", "-wal"} }

// smallestPage divides the size of every database.
const smallestPage = 512

// indexSuffix makes the name of the index of a -wal, which holds no data.
const indexSuffix = "-shm"

// databaseOf returns the name of the database whose journal or index a file would be.
func databaseOf(name string) (database string, ok bool) {
	if at := strings.LastIndexByte(name, '-'); at > 0 {
		suffix := name[at:]
		return name[:at], suffix == "-wal" || suffix == "-journal" || suffix == indexSuffix
	}
	return "", false
}

// journaled is a file that has a journal beside it, by the names.
type journaled struct {
	known  chan struct{} // nil until the walk hands the file to a reader; closed once copied is set
	copied bool
}

// settle tells the walk whether the journals are needed. The first call counts.
func (d *journaled) settle(copied bool) {
	if d == nil {
		return
	}
	select {
	case <-d.known:
	default:
		d.copied = copied
		close(d.known)
	}
}

// noteJournals finds the names of a folder that have journals.
func (r *archiving) noteJournals(d *pendingDir, names []string) {
	if r.sink == nil || r.options.CopyDatabase == nil {
		return
	}
	for _, name := range names {
		if database, ok := databaseOf(name); ok {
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
		for _, suffix := range JournalSuffixes() {
			if _, err := v.in.lstat(v.name + suffix); err == nil {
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

// isInCopy reports whether a name is a journal of a database that is stored as a copy. A database sorts before its
// journals, so the walk can wait here for its local copy.
func (v *visit) isInCopy(ctx context.Context) bool {
	if v.parent.journaled == nil {
		return false
	}
	database, ok := databaseOf(v.nodeName())
	d := v.parent.journaled[database]
	if !ok || d == nil || d.known == nil {
		return false
	}
	select {
	case <-d.known:
		return d.copied && v.in.isSQLites(v.name)
	case <-ctx.Done():
		return false
	}
}

// isSQLites tells a journal or its index from a user's file or folder of that name. One that has gone was SQLite's.
func (f *folder) isSQLites(name string) bool {
	info, err := f.lstat(name)
	if err != nil || !info.Mode().IsRegular() {
		return isGone(err)
	}
	file, err := f.open(name)
	if err != nil {
		return isGone(err)
	}
	defer file.Close()
	var start [8]byte
	_, _ = file.ReadAt(start[:], 0) // an unused one is empty, or begins with zeros
	return isJournal(start[:]) || start == [8]byte{} || binary.NativeEndian.Uint32(start[:]) == indexVersion
}

// storeDatabase stores a copy of a file if that is a database. If it reports false, the file itself is to be read.
func (r *archiving) storeDatabase(ctx context.Context, j *fileJob, f *os.File, info fs.FileInfo) (stored bool, _ error) {
	defer j.journaled.settle(false)
	if r.options.CopyDatabase == nil || info.Size() < smallestPage {
		return false, nil
	}
	var start [16]byte
	if n, _ := f.ReadAt(start[:], 0); !IsDatabase(start[:n]) {
		return false, nil
	}
	j.node.Database = true
	copied, done, err := r.options.CopyDatabase(ctx, filepath.Join(j.in.path, j.name), info)
	if err == nil {
		defer done()
		info, err = copied.Stat()
	}
	if err != nil {
		r.noteChanged(j, cause(err))
		return false, nil
	}
	j.journaled.settle(true)
	for _, suffix := range JournalSuffixes() { // a restore must not take the file alone for the same as this copy
		if log, err := j.in.lstat(j.name + suffix); err == nil && log.Size() > 0 && log.ModTime().After(j.node.MTime.Time()) {
			j.node.MTime = TimeOf(log.ModTime())
		}
	}
	in := newPieceReader(r, copied, info)
	defer in.holes.finish()
	err = r.store(ctx, j, in)
	in.describe(&j.node)
	return true, err
}

// noteChanged marks a file whose content may be of no single moment. Why is nil unless it is a database that could not be copied.
func (r *archiving) noteChanged(j *fileJob, why error) {
	if j.node.Changed {
		return
	}
	j.node.Changed = true
	r.changed.Add(1)
	r.notes.mu.Lock()
	defer r.notes.mu.Unlock()
	if len(r.notes.changed) < MaxFailures {
		r.notes.changed = append(r.notes.changed, Failure{j.path, why})
	}
}
