package restorer

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io/fs"
	"time"

	"holdfast/seal"
	"holdfast/snapshot"
)

// Opened is a snapshot with the source of its trees.
type Opened struct {
	snapshot.Snapshot
	Source snapshot.Source
}

// Outdated holds deleted files and folders, by their paths in a snapshot.
type Outdated map[string]OutdatedItem

// OutdatedItem is one of them, as the snapshot has it.
type OutdatedItem struct {
	Type  snapshot.Type
	mtime snapshot.Time
}

// Is reports whether something on a disk seems to be the item. FAT rounds times to two seconds,
// and a file that a restore has not completed lacks its time.
func (x OutdatedItem) Is(info fs.FileInfo) bool {
	kind, _ := snapshot.TypeOf(info.Mode())
	return kind == x.Type && (info.ModTime().Sub(x.mtime.Time()).Abs() < 2*time.Second || kind == snapshot.File && isIncomplete(info))
}

// Add notes what older has below paths of Relisted, and was deleted before newer. It spares what
// older's backup was given by name or found mounted, which may be a stream or a disk that is away. It goes on
// after a folder that cannot be read, and returns the first such error. Away reports whether it spared a folder.
func (out Outdated) Add(ctx context.Context, older, newer Opened, paths []string) (away bool, err error) {
	missing, _ := newer.Missing()
	c := outdating{older: older.Source, newer: newer.Source, then: older.Disks(), now: newer.Scope(), missing: snapshot.PathSet(missing), out: out}
	for _, p := range paths {
		was, err := snapshot.Find(ctx, older.Source, older.Root, p)
		if c.note(err); err != nil || was.Type != snapshot.Dir {
			continue
		}
		is, err := snapshot.Find(ctx, newer.Source, newer.Root, p)
		if c.note(err); err == nil && is.Type == snapshot.Dir {
			c.note(c.folder(ctx, p, was.Tree, is.Tree, 0))
		} else {
			c.away = true
		}
	}
	return c.away, c.err
}

// Has reports whether something on a disk seems to be what the snapshot has at a path.
func (s Opened) Has(ctx context.Context, path string, info fs.FileInfo) bool {
	n, err := snapshot.Find(ctx, s.Source, s.Root, path)
	return err == nil && OutdatedItem{n.Type, n.MTime}.Is(info)
}

// outdating is one call of Outdated.Add.
type outdating struct {
	older, newer snapshot.Source
	then, now    snapshot.Scope
	missing      map[string]bool // of newer
	out          Outdated
	away         bool // a disk may not have been mounted for newer
	err          error
}

func (c *outdating) note(err error) {
	if !errors.Is(err, snapshot.ErrNotFound) {
		c.err = cmp.Or(c.err, err)
	}
}

func (c *outdating) folder(ctx context.Context, at string, then, now seal.ChunkID, level int) error {
	if then == now || c.missing[at] {
		return nil
	}
	if (c.then.Given()[at] || c.now.Given()[at]) && !c.sameDisk(ctx, then, now, level) {
		c.away = true
		return nil
	}
	return c.pairs(ctx, then, now, level, func(was, is *snapshot.Node) bool {
		path, found := at+"/"+string(was.Name), is != nil
		switch {
		case found && was.Type != snapshot.Dir && (was.Type != snapshot.File || is.Type != snapshot.Dir): // the restore replaces it
		case c.missing[path] || !c.now.Covers(path):
		case found && was.Type == snapshot.Dir && is.Type == snapshot.Dir:
			c.note(c.folder(ctx, path, was.Tree, is.Tree, level+1))
		case !c.then.Names(path):
			c.out[path] = OutdatedItem{was.Type, was.MTime}
		case was.Type == snapshot.Dir:
			c.away = true
		}
		return true
	})
}

// sameDisk reports whether any file below a folder is still there, with data. A mount point without its
// disk need not be empty: people put a note there, and services their folders.
func (c *outdating) sameDisk(ctx context.Context, then, now seal.ChunkID, level int) (same bool) {
	c.note(c.pairs(ctx, then, now, level, func(was, is *snapshot.Node) bool {
		if is != nil && is.Type == was.Type {
			same = is.Type == snapshot.File && is.Size > 0 || is.Type == snapshot.Dir && c.sameDisk(ctx, was.Tree, is.Tree, level+1)
		}
		return !same
	}))
	return same
}

// pairs calls more, until it returns false, with each node of the older folder and its namesake in the
// newer one, or nil.
func (c *outdating) pairs(ctx context.Context, then, now seal.ChunkID, level int, more func(was, is *snapshot.Node) bool) error {
	older, err := snapshot.NewDirReader(ctx, c.older, then, level)
	if err != nil {
		return err
	}
	newer, err := snapshot.NewDirReader(ctx, c.newer, now, level)
	if err != nil {
		return err
	}
	is, err := readOrNil(ctx, newer)
	if err != nil {
		return err
	}
	for {
		was, err := readOrNil(ctx, older)
		for was != nil && is != nil && bytes.Compare(is.Name, was.Name) < 0 {
			is, err = readOrNil(ctx, newer)
		}
		if err != nil || was == nil {
			return err
		}
		namesake := is
		if is == nil || !bytes.Equal(is.Name, was.Name) {
			namesake = nil
		} else if was.Type == snapshot.Dir && is.Type == snapshot.Dir {
			a, b := *was, *is // copies, so that the readers can free their nodes
			was, is, namesake = &a, &b, &b
			older.Rest()
			newer.Rest()
		}
		if !more(was, namesake) {
			return nil
		}
	}
}

// readOrNil is read, with no error after the last node.
func readOrNil(ctx context.Context, d *snapshot.DirReader) (*snapshot.Node, error) {
	n, err := d.Read(ctx)
	if snapshot.IsEnd(err) {
		return nil, nil
	}
	return n, err
}
