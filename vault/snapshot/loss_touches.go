package snapshot

import (
	"bytes"
	"context"
	"errors"
	"strings"

	"holdfast/seal"
)

// This file holds the rule of whether a sudden loss touches what is restored. A snapshot records only the source that
// has lost files, so for a part of that source the tree from before the loss decides.

// Rooted is the root of a snapshot, with the source of its chunks.
type Rooted struct {
	Source Source
	Root   seal.ChunkID
}

// MayTouch reports whether a restore of sub with the patterns of o wants something of the source that had the loss.
func (l Loss) MayTouch(sub string, o RestoreOptions) bool {
	source, sub := l.source(), join(sub)
	rel, inSub := strings.CutPrefix(source, sub)
	if !inSub || !strings.HasPrefix(rel, "/") {
		return strings.HasPrefix(sub+"/", source+"/")
	}
	return o.mayWant(rel)
}

// IsWhollyIn reports whether that restore wants all of the source, so that no tree needs to be read.
func (l Loss) IsWhollyIn(sub string, o RestoreOptions) bool {
	return o.Include.Empty() && o.Exclude.Empty() && strings.HasPrefix(l.source()+"/", join(sub)+"/")
}

// Touches reports whether something that the restore wants was there before the loss, and is gone or changed after it.
// It also does so if a tree cannot be read.
func (l Loss) Touches(ctx context.Context, before, after Rooted, sub string, o RestoreOptions) bool {
	was, err := Find(ctx, before.Source, before.Root, sub)
	if err != nil {
		return !errors.Is(err, ErrNotFound)
	}
	now, err := Find(ctx, after.Source, after.Root, sub)
	if err != nil {
		return true
	}
	c := lossSearch{before: before.Source, after: after.Source, options: &o, base: join(sub), source: l.source()}
	if was.Type != Dir {
		return was.body() != now.body()
	}
	return c.differs(ctx, "", was, now)
}

// source is the loss's path in the snapshot; empty for all paths together.
func (l Loss) source() string {
	if len(l.Path) == 0 {
		return ""
	}
	return sourcePath(string(l.Path))
}

// mayWant reports whether the patterns select a path, or may select something in it.
func (o *RestoreOptions) mayWant(rel string) bool {
	isIncluded := o.Include.Empty() || o.Include.Match(rel) || o.Include.Below(rel)
	return isIncluded && !o.Exclude.Excludes(rel)
}

// lossSearch compares the trees from before and after a loss.
type lossSearch struct {
	before, after Source
	options       *RestoreOptions
	base, source  string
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
	later := &dirReader{}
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
	path := c.base + rel + "/"
	inSource := strings.HasPrefix(path, c.source+"/")
	leadsThere := strings.HasPrefix(c.source+"/", path)
	switch {
	case !inSource && !leadsThere, !c.options.mayWant(rel):
		return false
	case was.Type == Dir:
		return c.differs(ctx, rel, was, now)
	case !c.options.Include.Empty() && !c.options.Include.Match(rel):
		return false
	}
	return now == nil || was.body() != now.body()
}
