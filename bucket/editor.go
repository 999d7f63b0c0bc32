package bucket

import (
	"errors"
	"time"

	"holdfast/bucket/table"
)

// batchBytes is where a series of changes goes on in another transaction. The largest single change,
// which drops 10,000 parts and moves a row of 5 GiB, still fits behind it.
const batchBytes = 512 << 10

// Editor is a bucket in a transaction. After an error that is not one of this package's refusals,
// the transaction must be abandoned.
type Editor struct {
	*Bucket
	tx      table.Tx
	written int
}

// Edit opens a bucket for changes.
func Edit(tx table.Tx, name string) (*Editor, error) {
	b, err := Open(tx, name)
	if err != nil {
		return nil, err
	}
	return &Editor{Bucket: b, tx: tx}, nil
}

// Create makes a bucket, and sets its time of creation. The name may be an internal one.
func Create(tx table.Tx, name string, s Settings) (*Editor, error) {
	if !ValidName(name) && !Internal(name) {
		return nil, ErrName
	}
	if _, err := Open(tx, name); err == nil {
		return nil, ErrExists
	} else if !errors.Is(err, ErrNoBucket) {
		return nil, err
	}
	e := &Editor{Bucket: &Bucket{Name: name, view: tx}, tx: tx}
	s.Created = e.Now()
	return e, e.Configure(s)
}

// Now returns the transaction's time, as precisely as rows keep it.
func (e *Editor) Now() time.Time { return time.UnixMilli(max(1, e.tx.Time().UnixMilli())).UTC() }

// Full reports whether further changes belong in another transaction.
func (e *Editor) Full() bool { return e.written > batchBytes }

func (e *Editor) put(key, value []byte, chunks []table.Chunk) {
	e.written += 16 + len(key) + len(value) + 64*len(chunks)
	e.tx.Put(table.Row{Key: key, Value: value, Chunks: chunks})
}

func (e *Editor) delete(key []byte) {
	e.written += 16 + len(key)
	e.tx.Delete(key)
}

// deleteAll deletes the rows that have a prefix.
func (e *Editor) deleteAll(prefix []byte) error {
	for row, err := range rows(e.tx, prefix) {
		if err != nil {
			return err
		}
		e.delete(row.Key)
	}
	return nil
}

// Configure replaces the settings. Object lock, once enabled, stays so, and so does versioning with it.
func (e *Editor) Configure(s Settings) error {
	s.Locking = s.Locking || e.Locking
	if s.Locking && s.Versioning != Versioned {
		return ErrVersioning
	}
	e.Settings = s
	e.put(e.key(settingsRow, ""), s.encode(), nil)
	return nil
}

// SetDocument replaces a configuration. Nil removes it.
func (e *Editor) SetDocument(name Document, text []byte) {
	if text == nil {
		e.delete(e.key(settingsRow, string(name)))
		return
	}
	row := DocumentRow(e.Name, name, text)
	e.put(row.Key, row.Value, nil)
}

// Remove deletes a bucket that has no versions, with its unfinished uploads. If those are too many for one
// transaction, done is false and the caller repeats it.
func (e *Editor) Remove() (done bool, err error) {
	for _, kind := range []byte{currentRow, historyRow} {
		if _, found, err := first(rows(e.tx, e.key(kind, ""))); err != nil {
			return false, err
		} else if found {
			return false, ErrNotEmpty
		}
	}
	for u, err := range e.uploads("", "") {
		if err != nil || e.Full() {
			return false, err
		}
		if err := e.Abort(u); err != nil {
			return false, err
		}
	}
	return true, e.deleteAll(e.key(settingsRow, ""))
}
