package snapshot

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io/fs"
	"slices"
	"time"

	"holdfast/seal"
)

// This file holds the rule of when a newer snapshot proves that a file of an older one was deleted.

// Relisted returns the given paths of either snapshot that lie in the older one's, and that s has
// listed. There are none if s does not record all that it lacks.
func (s Snapshot) Relisted(older Snapshot) (paths []string) {
	if _, more := s.Missing(); more || s.Partial || s.Within || s.Omitted == nil {
		return nil
	}
	now, then := s.Scope(), older.Scope()
	for _, p := range slices.Concat(now.sorted, then.sorted) {
		if then.inGiven(p) && now.listed(p) {
			paths = append(paths, p)
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// Opened is a snapshot with the source of its trees.
type Opened struct {
	Snapshot
	Source Source
}

// Outdated holds deleted files and folders, by their paths in a snapshot.
type Outdated map[string]OutdatedItem

// OutdatedItem is one of them, as the snapshot has it.
type OutdatedItem struct {
	Type  Type
	mtime Time
}

// Is reports whether something on a disk seems to be the item. FAT rounds times to two seconds,
// and a file that a restore has not completed lacks its time.
func (x OutdatedItem) Is(info fs.FileInfo) bool {
	kind, _ := typeOf(info.Mode())
	return kind == x.Type && (info.ModTime().Sub(x.mtime.Time()).Abs() < 2*time.Second || kind == File && isIncomplete(info))
}

// Add notes what older has below paths of Relisted, and was deleted before newer. It spares what
// older's backup was given by name or found mounted, which may be a stream or a disk that is away. It goes on
// after a folder that cannot be read, and returns the first such error. Away reports whether it spared a folder.
func (out Outdated) Add(ctx context.Context, older, newer Opened, paths []string) (away bool, err error) {
	missing, _ := newer.Missing()
	c := outdating{older: older.Source, newer: newer.Source, then: older.disks(), now: newer.Scope(), missing: pathSet(missing), out: out}
	for _, p := range paths {
		was, err := Find(ctx, older.Source, older.Root, p)
		if c.note(err); err != nil || was.Type != Dir {
			continue
		}
		is, err := Find(ctx, newer.Source, newer.Root, p)
		if c.note(err); err == nil && is.Type == Dir {
			c.note(c.folder(ctx, p, was.Tree, is.Tree, 0))
		} else {
			c.away = true
		}
	}
	return c.away, c.err
}

// disks returns a scope in which mount points count as given paths.
func (s Snapshot) disks() Scope {
	if s.Omitted != nil {
		s.Paths = slices.Concat(s.Paths, s.Omitted.Mounts)
	}
	return s.Scope()
}

// Has reports whether something on a disk seems to be what the snapshot has at a path.
func (s Opened) Has(ctx context.Context, path string, info fs.FileInfo) bool {
	n, err := Find(ctx, s.Source, s.Root, path)
	return err == nil && OutdatedItem{n.Type, n.MTime}.Is(info)
}

// outdating is one call of Outdated.Add.
type outdating struct {
	older, newer Source
	then, now    Scope
	missing      map[string]bool // of newer
	out          Outdated
	away         bool // a disk may not have been mounted for newer
	err          error
}

func (c *outdating) note(err error) {
	if !errors.Is(err, ErrNotFound) {
		c.err = cmp.Or(c.err, err)
	}
}

func (c *outdating) folder(ctx context.Context, at string, then, now seal.ChunkID, level int) error {
	if then == now || c.missing[at] {
		return nil
	}
	if (c.then.given[at] || c.now.given[at]) && !c.sameDisk(ctx, then, now, level) {
		c.away = true
		return nil
	}
	return c.pairs(ctx, then, now, level, func(was, is *Node) bool {
		path, found := at+"/"+string(was.Name), is != nil
		switch {
		case found && was.Type != Dir && (was.Type != File || is.Type != Dir): // the restore replaces it
		case c.missing[path] || !c.now.Covers(path):
		case found && was.Type == Dir && is.Type == Dir:
			c.note(c.folder(ctx, path, was.Tree, is.Tree, level+1))
		case !c.then.Names(path):
			c.out[path] = OutdatedItem{was.Type, was.MTime}
		case was.Type == Dir:
			c.away = true
		}
		return true
	})
}

// sameDisk reports whether any file below a folder is still there, with data. A mount point without its
// disk need not be empty: people put a note there, and services their folders.
func (c *outdating) sameDisk(ctx context.Context, then, now seal.ChunkID, level int) (same bool) {
	c.note(c.pairs(ctx, then, now, level, func(was, is *Node) bool {
		if is != nil && is.Type == was.Type {
			same = is.Type == File && is.Size > 0 || is.Type == Dir && c.sameDisk(ctx, was.Tree, is.Tree, level+1)
		}
		return !same
	}))
	return same
}

// pairs calls more, until it returns false, with each node of the older folder and its namesake in the
// newer one, or nil.
func (c *outdating) pairs(ctx context.Context, then, now seal.ChunkID, level int, more func(was, is *Node) bool) error {
	older, err := newDirReader(ctx, c.older, then, level)
	if err != nil {
		return err
	}
	newer, err := newDirReader(ctx, c.newer, now, level)
	if err != nil {
		return err
	}
	is, err := newer.readOrNil(ctx)
	if err != nil {
		return err
	}
	for {
		was, err := older.readOrNil(ctx)
		for was != nil && is != nil && bytes.Compare(is.Name, was.Name) < 0 {
			is, err = newer.readOrNil(ctx)
		}
		if err != nil || was == nil {
			return err
		}
		namesake := is
		if is == nil || !bytes.Equal(is.Name, was.Name) {
			namesake = nil
		} else if was.Type == Dir && is.Type == Dir {
			a, b := *was, *is // copies, so that the readers can free their nodes
			was, is, namesake = &a, &b, &b
			older.rest()
			newer.rest()
		}
		if !more(was, namesake) {
			return nil
		}
	}
}

// readOrNil is read, with no error after the last node.
func (d *dirReader) readOrNil(ctx context.Context) (*Node, error) {
	n, err := d.read(ctx)
	if isEnd(err) {
		return nil, nil
	}
	return n, err
}
