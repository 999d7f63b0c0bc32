package restorer

import (
	"bytes"
	"context"
	"errors"
	"strings"

	"holdfast/seal"
	"holdfast/snapshot"
)

// This file compares the trees from before and after a sudden loss. A snapshot records only the source that has lost
// files, so they decide whether the loss touches what is restored.

// Rooted is a path in a snapshot, with the source of its chunks.
type Rooted struct {
	Source snapshot.Source
	Root   seal.ChunkID
	Path   string
}

// HasLost reports whether something that the restore wants is at one path, and is gone or changed at the other.
// It also does so if a tree cannot be read. Rel is where both lie below the target.
func (o *Options) HasLost(ctx context.Context, before, after Rooted, rel string) bool {
	was, err := snapshot.Find(ctx, before.Source, before.Root, before.Path)
	if err != nil {
		return !errors.Is(err, snapshot.ErrNotFound)
	}
	now, err := snapshot.Find(ctx, after.Source, after.Root, after.Path)
	if err != nil && !errors.Is(err, snapshot.ErrNotFound) {
		return true
	}
	return lossSearch{before: before.Source, after: after.Source, options: o}.isLost(ctx, rel, was, now)
}

// MayWant reports whether the patterns select a path below the target, or may select something in it.
func (o *Options) MayWant(rel string) bool {
	if rel == "" {
		return true
	}
	isIncluded := o.Include.Empty() || o.Include.Match(rel) || o.Include.Below(rel)
	return isIncluded && !o.Exclude.Excludes(rel)
}

// lossSearch compares the trees from before and after a loss.
type lossSearch struct {
	before, after snapshot.Source
	options       *Options
}

// differs compares a folder with what has become of it. Now is nil if nothing has its name.
func (c lossSearch) differs(ctx context.Context, rel string, was, now *snapshot.Node) bool {
	if now != nil && now.Tree == was.Tree {
		return false
	}
	level := strings.Count(rel, "/")
	earlier, err := snapshot.NewDirReader(ctx, c.before, was.Tree, level)
	if err != nil {
		return true
	}
	later := snapshot.DirReaderOf([]snapshot.Node{}) // a folder that is gone is like an empty one
	if now != nil && now.Type == snapshot.Dir {
		if later, err = snapshot.NewDirReader(ctx, c.after, now.Tree, level); err != nil {
			return true
		}
	}
	next, errNext := later.Read(ctx)
	for {
		n, err := earlier.Read(ctx)
		if err != nil {
			return !snapshot.IsEnd(err)
		}
		for errNext == nil && bytes.Compare(next.Name, n.Name) < 0 {
			next, errNext = later.Read(ctx)
		}
		var namesake *snapshot.Node // an unreadable rest counts as gone
		if errNext == nil && bytes.Equal(next.Name, n.Name) {
			namesake = next
		}
		if c.isLost(ctx, rel+"/"+string(n.Name), n, namesake) {
			return true
		}
	}
}

func (c lossSearch) isLost(ctx context.Context, rel string, was, now *snapshot.Node) bool {
	switch {
	case !c.options.MayWant(rel):
		return false
	case was.Type == snapshot.Dir:
		return c.differs(ctx, rel, was, now)
	case rel != "" && !c.options.Include.Empty() && !c.options.Include.Match(rel):
		return false
	}
	return now == nil || was.Body() != now.Body()
}
