package keptstore

import (
	"errors"
	"fmt"
	"os"
	"path"
	"time"

	"go.etcd.io/bbolt"

	"holdfast/internal/system/mapped"
	"holdfast/store/backupdir"
)

// A file gets its name after its row is durable, and loses it before its row goes. So a crash leaves at most a row
// without a file, which means nothing.

var (
	rowsBucket = []byte("versions")
	totalsKey  = []byte("\x00totals")
)

// txn is one transaction, under the folder's lock.
type txn struct {
	root  *os.Root
	clock Clock
	rows  *bbolt.Bucket
	marks *bbolt.Bucket // see findings.go

	usage    Usage
	complete bool
	changed  bool
	damage   error // of the database; it ends the transaction

	arrivals map[string]string // parts that get their names after the commit, by those
	emptied  folders           // are flushed before the commit
}

func (t *txn) begin(tx *bbolt.Tx) (err error) {
	if t.rows, err = tx.CreateBucketIfNotExists(rowsBucket); err != nil {
		return fmt.Errorf("%w: %w", mapped.ErrDamaged, err)
	}
	if t.marks, err = tx.CreateBucketIfNotExists(marksBucket); err != nil {
		return fmt.Errorf("%w: %w", mapped.ErrDamaged, err)
	}
	p := t.rows.Get(totalsKey)
	if p == nil {
		if first, _ := t.rows.Cursor().First(); first != nil {
			return fmt.Errorf("%w: it has no totals", mapped.ErrDamaged)
		}
		return nil
	}
	s, err := decode[totals](totalsKey, p)
	t.usage, t.complete = Usage{s.Bytes, s.Versions, s.Probes, timeOf(s.Arrived), timeOf(s.Rebuilt)}, s.Complete
	return err
}

func (t *txn) end() error {
	if err := t.emptied.flush(t.root); err != nil {
		return err
	}
	u := t.usage
	return t.rows.Put(totalsKey, encode(totalsKey, totals{u.Bytes, u.Versions, u.Probes, nanosOf(u.Arrived), nanosOf(u.Rebuilt), t.complete}))
}

func (t *txn) get(file string) (r row, found bool, err error) {
	p := t.rows.Get([]byte(file))
	if p == nil {
		return r, false, nil
	}
	if r, err = decode[row]([]byte(file), p); err != nil {
		t.damage = err
	}
	return r, err == nil, err
}

// set adds or replaces a row.
func (t *txn) set(file string, r row) error {
	if err := t.forget(file); err != nil {
		return err
	}
	t.count(file, r, 1)
	if r.Arrived > nanosOf(t.usage.Arrived) && t.isSignOfBackups(file) {
		t.usage.Arrived = timeOf(r.Arrived)
	}
	return t.noteDamage(t.rows.Put([]byte(file), encode([]byte(file), r)))
}

// forget removes a row, if there is one.
func (t *txn) forget(file string) error {
	old, found, err := t.get(file)
	if !found {
		return err
	}
	t.count(file, old, -1)
	return t.noteDamage(t.rows.Delete([]byte(file)))
}

func (t *txn) noteDamage(err error) error {
	if err != nil {
		t.damage = fmt.Errorf("%w: %w", mapped.ErrDamaged, err)
	}
	return err
}

func (t *txn) count(file string, r row, sign int64) {
	t.changed = true
	t.usage.Bytes, t.usage.Versions = t.usage.Bytes+sign*r.Size, t.usage.Versions+sign
	if name, _ := backupdir.SplitKeptPath(file); isProbe(name) {
		t.usage.Probes += sign
	}
}

// rowOf returns the row of a file that exists, or ErrNotFound.
//
// SPEC: A file that the database does not know counts as locked for 400 days.
func (t *txn) rowOf(file string) (row, error) {
	info, err := t.root.Lstat(file)
	if isAbsent(err) || err == nil && !info.Mode().IsRegular() {
		return row{}, fmt.Errorf("%s: %w", file, ErrNotFound)
	}
	if err != nil {
		return row{}, err
	}
	return t.rowOfFound(found{file, info.Size(), info.ModTime()})
}

func (t *txn) rowOfFound(f found) (row, error) {
	r, known, err := t.get(f.file)
	if known || err != nil {
		return r, err
	}
	latest := t.clock.Latest()
	if f.modified.After(latest) && f.modified.Sub(latest) < longestClockError {
		latest = f.modified
	}
	r = row{Size: f.size, Arrived: nanosOf(f.modified), Locked: nanosOf(latest.Add(MaxLock))}
	return r, t.set(f.file, r)
}

// longestClockError tells a clock that has fallen back to 1970 from a file's date that is nonsense.
const longestClockError = 100 * 365 * 24 * time.Hour

// isTaken reports whether a path may have a file, or will have one after this transaction.
func (t *txn) isTaken(file string) bool {
	_, err := t.root.Lstat(file)
	return !isAbsent(err) || t.arrivals[file] != ""
}

// remove deletes a version, whatever its lock, and the folders that it leaves empty.
func (t *txn) remove(file string) error {
	if err := t.root.Remove(file); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	dir := path.Dir(file)
	for dir != "." && t.root.Remove(dir) == nil {
		dir = path.Dir(dir)
	}
	t.emptied[dir] = true
	return errors.Join(t.forget(file), t.unmark(file))
}
