package keptstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"strings"

	"holdfast/offsite/remote"
)

// Reading goes by the files, so it also works on a disk that can no longer be written.

// Content is a range of a version. The caller closes it.
type Content struct {
	*io.SectionReader
	io.Closer
	Whole int64 // the version's size
}

// Read opens a range of a version, or as much of it as exists. The length may be remote.ToEnd.
func (s *Store) Read(v remote.Version, offset, length int64) (Content, error) {
	file, err := fileOf(v)
	if err != nil {
		return Content{}, err
	}
	if offset < 0 || length < remote.ToEnd {
		return Content{}, ErrName
	}
	root, err := s.open()
	if err != nil {
		return Content{}, err
	}
	defer root.Close()
	info, err := root.Lstat(file)
	var f *os.File
	if err == nil && info.Mode().IsRegular() { // a pipe would block
		f, err = root.Open(file)
	}
	if isAbsent(err) || err == nil && f == nil {
		err = fmt.Errorf("%s: %w", v.Name, ErrNotFound)
	}
	if err != nil {
		return Content{}, err
	}
	if rest := max(0, info.Size()-offset); length == remote.ToEnd || length > rest {
		length = rest
	}
	return Content{io.NewSectionReader(f, offset, length), f, info.Size()}, nil
}

// List yields the versions below a folder, such as "ledger/", or all for "". Nothing follows an error.
// If the database cannot be used, they have no ETags.
func (s *Store) List(ctx context.Context, folder string) iter.Seq2[remote.Version, error] {
	return s.ListAfter(ctx, folder, "")
}

// Cursor returns the place of a listed version.
func Cursor(v remote.Version) string {
	file, _ := fileOf(v) // a listed one has a file
	return file
}

// ListAfter goes on with a List after a Cursor, whose version need no longer exist.
func (s *Store) ListAfter(ctx context.Context, folder, cursor string) iter.Seq2[remote.Version, error] {
	return func(yield func(remote.Version, error) bool) {
		root, err := s.open()
		if err != nil {
			yield(remote.Version{}, err)
			return
		}
		defer root.Close()
		for batch, err := range walk(root, folder, cursor, s.namesIn) {
			if err = errors.Join(err, ctx.Err()); err != nil {
				yield(remote.Version{}, err)
				return
			}
			for _, v := range s.describe(batch) {
				if !yield(v, nil) {
					return
				}
			}
		}
		if _, err := markerOf(root); err != nil { // a disk that was pulled out may look empty
			yield(remote.Version{}, fmt.Errorf("%w: %w", ErrAbsent, err))
		}
	}
}

// describe gives each version the size that its file has now, so that the owner notices a file that was cut.
func (s *Store) describe(batch []found) []remote.Version {
	all := make([]remote.Version, len(batch))
	for i, f := range batch {
		all[i] = row{Size: f.size, Arrived: nanosOf(f.modified)}.version(f.file)
	}
	_ = s.update(func(t *txn) error { // what the files say will do
		for i, f := range batch {
			if r, known, _ := t.get(f.file); known { // the transaction notes damage
				r.Size = f.size
				all[i] = r.version(f.file)
				all[i].Bad = t.isMarked(f.file, r)
			}
		}
		return nil
	})
	return all
}

// namesIn is an index. It lacks the files that were added by hand since the last Recount.
func (s *Store) namesIn(dir, from string) (names []string, err error) {
	const behindSlash = "0"
	err = s.update(func(t *txn) error {
		names = nil
		c := t.rows.Cursor()
		for key, value := c.Seek([]byte(dir + "/" + from)); key != nil && len(names) < namesAtOnce; {
			if _, err := decode[row](key, value); err != nil {
				return t.noteDamage(err)
			}
			rest, isBelow := strings.CutPrefix(string(key), dir+"/")
			name, _, isFolder := strings.Cut(rest, "/")
			if !isBelow {
				break
			}
			if name >= from {
				names = append(names, name)
			}
			if key, value = c.Next(); isFolder && strings.HasPrefix(string(key), dir+"/"+name+"/") {
				key, value = c.Seek([]byte(dir + "/" + name + behindSlash))
			}
		}
		return nil
	})
	return names, err
}
