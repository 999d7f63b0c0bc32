package disks

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
)

// This file holds the rule of which files are not read, because they cost a foreign disk nothing and would
// cost this machine hours or all its space.

// MaxFile is how much of a file is copied or searched: no shard and no ledger file is larger.
const MaxFile = 2 << 30

const (
	// maxHoles is the size of a segment, so a shard is read however little of it a rescue tool has copied.
	maxHoles = 32 << 20
	// smallFile is the size up to which reading a file costs little more than opening it.
	smallFile = 128 << 10
	// maxNamed is how many files that are skipped get a warning of their own.
	maxNamed = 100
)

var (
	errUnfit      = errors.New("no node writes such a file")
	errNotRegular = fmt.Errorf("not a regular file; %w", errUnfit)
	errSparse     = fmt.Errorf("it is large and mostly holes; %w", errUnfit)
	errManyNames  = fmt.Errorf("it is one of many names of one file; %w", errUnfit)
)

// OpenWhole opens a file that is to be read from start to end, and returns how much of it: all of at most
// limit bytes, or as much of a database, which may be larger. The caller closes it.
func (s *Set) OpenWhole(path string, limit int64) (*Careful, int64, error) {
	f, err := s.Open(path)
	if err != nil {
		return nil, 0, err
	}
	size := min(f.Size(), limit)
	switch {
	case size < f.Size() && filepath.Ext(path) != ".db":
		err = fmt.Errorf("it is larger than %d bytes; %w", limit, errUnfit)
	case f.hollow(size):
		err = errSparse
	case size < f.Size():
		s.name(path, "only the first %d bytes of %s are read", size, path)
	}
	if err != nil {
		s.trouble(path, err)
		f.Close()
		return nil, 0, err
	}
	return f, size, nil
}

// hollow reports whether the first n bytes of a file are many, and mostly holes.
func (c *Careful) hollow(n int64) bool {
	n = min(n, c.Size())
	return n > maxHoles && holesIn(c.file, n) > max(maxHoles, n/2)
}

// inflated returns an error for a ledger file that takes much less space than it has bytes to read.
func (c *Careful) inflated() error {
	if c.Size() <= smallFile {
		return nil
	}
	if holesIn(c.file, c.Size()) > max(smallFile, c.Size()/8*7) {
		return errSparse
	}
	if info, err := c.file.Stat(); err == nil {
		if inode, _ := inodeOf(info); inode != 0 && !c.set.aliases.admit(c.id.Path, inode) {
			return errManyNames
		}
	}
	return nil
}

// aliases is the paths under which large files were read. They count by folder, so that links on one disk
// cannot use up the names of a file on another.
type aliases struct {
	mu    sync.Mutex
	paths map[inodeIn][]string
}

type inodeIn struct {
	folder string
	inode  uint64
}

func (a *aliases) admit(path string, inode uint64) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	k := inodeIn{filepath.Dir(path), inode}
	if len(a.paths[k]) < maxCopies && !slices.Contains(a.paths[k], path) {
		a.paths[k] = append(a.paths[k], path)
	}
	return slices.Contains(a.paths[k], path)
}

// named is the files that were warned of.
type named struct {
	mu    sync.Mutex
	paths map[string]bool
}

// name warns of a file once.
func (s *Set) name(path, format string, args ...any) {
	s.named.mu.Lock()
	defer s.named.mu.Unlock()
	if s.named.paths[path] || len(s.named.paths) > maxNamed {
		return
	}
	if s.named.paths[path] = true; len(s.named.paths) > maxNamed {
		format, args = "more files are skipped, and not named", nil
	}
	s.cfg.Warn(format, args...)
}
