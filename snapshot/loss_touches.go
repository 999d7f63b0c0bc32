package snapshot

import (
	"bytes"
	"context"
	"errors"
	"strings"

	"holdfast/seal"
)

// This file compares the trees from before and after a sudden loss. A snapshot records only the source that has lost
// files, so they decide whether the loss touches what is restored.

// Rooted is a path in a snapshot, with the source of its chunks.
type Rooted struct {
	Source Source
	Root   seal.ChunkID
	Path   string
}

// HasLost reports whether something that the restore wants is at one path, and is gone or changed at the other.
// It also does so if a tree cannot be read. Rel is where both lie below the target.
func (o *RestoreOptions) HasLost(ctx context.Context, before, after Rooted, rel string) bool {
	was, err := Find(ctx, before.Source, before.Root, before.Path)
	if err != nil {
		return !errors.Is(err, ErrNotFound)
	}
	now, err := Find(ctx, after.Source, after.Root, after.Path)
	if err != nil && !errors.Is(err, ErrNotFound) {
		return true
	}
	return lossSearch{before: before.Source, after: after.Source, options: o}.isLost(ctx, rel, was, now)
}

// MayWant reports whether the patterns select a path below the target, or may select something in it.
func (o *RestoreOptions) MayWant(rel string) bool {
	if rel == "" {
		return true
	}
	isIncluded := o.Include.Empty() || o.Include.Match(rel) || o.Include.Below(rel)
	return isIncluded && !o.Exclude.Excludes(rel)
}

// lossSearch compares the trees from before and after a loss.
type lossSearch struct {
	before, after Source
	options       *RestoreOptions
}

// differs compares a folder with what has become of it. Now is nil if nothing has its name.
func (c lossSearch) differs(ctx context.Context, rel string, was, now *Node) bool {
	if now != nil && now.Tree == was.Tree {
		return false
	}
	level := strings.Count(rel, "/")
	earlier, err := newDirReader(ctx, c.before, was.Tree, level)
	if err != nil {
		return true
	}
	later := &dirReader{nodes: []Node{}} // a folder that is gone is like an empty one
	if now != nil && now.Type == Dir {
		if later, err = newDirReader(ctx, c.after, now.Tree, level); err != nil {
			return true
		}
	}
	next, errNext := later.read(ctx)
	for {
		n, err := earlier.read(ctx)
		if err != nil {
			return !isEnd(err)
		}
		for errNext == nil && bytes.Compare(next.Name, n.Name) < 0 {
			next, errNext = later.read(ctx)
		}
		var namesake *Node // an unreadable rest counts as gone
		if errNext == nil && bytes.Equal(next.Name, n.Name) {
			namesake = next
		}
		if c.isLost(ctx, rel+"/"+string(n.Name), n, namesake) {
			return true
		}
	}
}

func (c lossSearch) isLost(ctx context.Context, rel string, was, now *Node) bool {
	switch {
	case !c.options.MayWant(rel):
		return false
	case was.Type == Dir:
		return c.differs(ctx, rel, was, now)
	case rel != "" && !c.options.Include.Empty() && !c.options.Include.Match(rel):
		return false
	}
	return now == nil || was.body() != now.body()
}
