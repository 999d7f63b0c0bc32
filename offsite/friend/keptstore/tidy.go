package keptstore

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"path"
	"time"

	"holdfast/offsite/remote"
)

// RemoveParts removes what the uploads of a killed process have left: all parts that are older than a time.
func (s *Store) RemoveParts(before time.Time) error {
	root, err := s.open()
	if err != nil {
		return err
	}
	defer root.Close()
	parts, err := fs.ReadDir(root.FS(), partFolder)
	for _, part := range parts {
		if info, gone := part.Info(); gone == nil && info.ModTime().Before(before) {
			err = errors.Join(err, unlessAbsent(root.Remove(path.Join(partFolder, part.Name()))))
		}
	}
	return unlessAbsent(err)
}

// Recount makes the database equal to the files, as after a crash or a change by hand. The store serves meanwhile.
func (s *Store) Recount(ctx context.Context) error {
	if err := s.each(ctx, func(*txn, string, row) error { return nil }); err != nil {
		return err
	}
	for from := []byte{1}; from != nil && ctx.Err() == nil; { // the totals come before it
		start := from
		if err := s.update(func(t *txn) (err error) {
			from, err = t.forgetAbsent(start)
			return err
		}); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// forgetAbsent looks at a batch of rows, and returns the key of the next one; nil at the end.
func (t *txn) forgetAbsent(from []byte) (next []byte, _ error) {
	var files []string
	c := t.rows.Cursor()
	for next, _ = c.Seek(from); next != nil && len(files) < batchSize; next, _ = c.Next() {
		files = append(files, string(next))
	}
	if next = bytes.Clone(next); next != nil && bytes.Compare(next, from) <= 0 {
		return nil, t.noteDamage(errors.New("its keys are not in order"))
	}
	for _, file := range files {
		if _, found, err := t.get(file); !found {
			return nil, t.noteDamage(errors.Join(err, errors.New("a row cannot be read")))
		}
		if t.isTaken(file) {
			continue
		}
		if err := t.noteMissing(file); err != nil {
			return nil, err
		}
	}
	return next, nil
}

// each calls a function for every version, in the transaction of its batch.
func (s *Store) each(ctx context.Context, do func(t *txn, file string, r row) error) error {
	root, err := s.open()
	if err != nil {
		return err
	}
	defer root.Close()
	for batch, err := range walkAll(root) {
		if err = errors.Join(err, ctx.Err()); err != nil {
			return err
		}
		if err := s.update(func(t *txn) error { return t.each(batch, do) }); err != nil {
			return err
		}
	}
	return nil
}

func (t *txn) each(batch []found, do func(t *txn, file string, r row) error) error {
	for _, f := range batch {
		r, err := t.rowOf(f.file)
		if err == nil {
			err = do(t, f.file, r)
		}
		if err != nil && !errors.Is(err, ErrNotFound) {
			return err
		}
	}
	return nil
}

// Drop deletes the chosen versions, whatever their locks. It is for the keeping machine's own commands.
func (s *Store) Drop(ctx context.Context, chosen func(remote.Version) bool) error {
	var arrived int64
	err := s.each(ctx, func(t *txn, file string, r row) error {
		v := r.version(file)
		if chosen(v) {
			return t.remove(file)
		}
		if r.Arrived > arrived && t.isSignOfBackups(file) {
			arrived = r.Arrived
		}
		return nil
	})
	if err != nil {
		return err
	}
	return s.update(func(t *txn) error {
		t.usage.Arrived, t.changed = timeOf(arrived), true
		return nil
	})
}
