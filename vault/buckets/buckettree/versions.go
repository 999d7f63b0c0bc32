package buckettree

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"holdfast/bucket"
	"holdfast/bucket/locked"
	"holdfast/snapshot"
)

// Which says which versions a Tree has besides the current ones.
type Which string

// The choices.
const (
	NoVersions     Which = "none"
	LockedVersions Which = "locked"
	AllVersions    Which = "all"
)

// ParseWhich reads a choice as it was typed.
func ParseWhich(text string) (Which, error) {
	if w := Which(text); w == NoVersions || w == LockedVersions || w == AllVersions {
		return w, nil
	}
	return "", fmt.Errorf("%q is not none, locked or all", text)
}

// Versions counts a bucket's versions by what a Tree does with them.
type Versions struct {
	Added         int64 // to VersionsFolder
	Locked        int64 // in the Tree, the current ones included
	LeftOut       int64
	LockedLeftOut int64 // of LeftOut
}

// BuildWith is Build with some of the other versions in VersionsFolder. It also finds a bucket of which only holds are left.
func BuildWith(ctx context.Context, set *locked.Set, name, dir string, which Which) (*Tree, error) {
	return BuildBelow(ctx, set, name, dir, Choice{Which: which})
}

// Choice is some versions of the keys that have a prefix.
type Choice struct {
	Which  Which
	Prefix string
}

// BuildBelow is BuildWith for a Set whose present table has only the keys of a prefix. It passes over the holds of others.
func BuildBelow(ctx context.Context, set *locked.Set, name, dir string, choice Choice) (*Tree, error) {
	b := newBuilder(set, name, &spool{dir: dir, room: memoryRoom})
	missing := b.addCurrent(ctx)
	if missing != nil && !errors.Is(missing, bucket.ErrNoBucket) {
		return b.finish(ctx, missing)
	}
	err := b.addVersions(ctx, set, choice)
	if err == nil && b.Versions.Added == 0 {
		err = missing
	}
	return b.finish(ctx, err)
}

func (b *builder) addVersions(ctx context.Context, set *locked.Set, choice Choice) error {
	b.settle(b.open[0], "", false)
	b.inVersions = true
	seen := map[bucket.VersionID]int{} // among the versions of one key
	for v, err := range set.AllVersions(ctx, b.Bucket) {
		if err = cmp.Or(err, context.Cause(ctx)); err != nil {
			return err
		}
		if !strings.HasPrefix(v.Key, choice.Prefix) {
			continue
		}
		if v.Newest {
			clear(seen)
		}
		chosen := choice.Which == AllVersions || choice.Which == LockedVersions && v.Locked
		taken := v.Served() || chosen
		if b.Versions.count(v, taken); !taken {
			continue
		}
		for _, c := range v.Spare { // they are read if the bucket's own copy fails
			err = cmp.Or(err, b.places.add(c))
		}
		if err == nil && !v.Served() {
			seen[v.Version()]++
			err = b.addVersion(ctx, v, seen[v.Version()])
		}
		if err != nil {
			return fmt.Errorf("version %s of object %q: %w", v.Version(), v.Key, err)
		}
	}
	return nil
}

func (n *Versions) count(v locked.Version, taken bool) {
	switch {
	case !taken && v.Locked:
		n.LeftOut, n.LockedLeftOut = n.LeftOut+1, n.LockedLeftOut+1
	case !taken:
		n.LeftOut++
	case v.Locked:
		n.Locked++
	}
}

// addVersion adds the nth version of its key that has its ID. Only a hold can keep a second one.
//
// SPEC: The name of a version is the last part of its key, escaped, with `%` and the version's ID in place of `%file`.
func (b *builder) addVersion(ctx context.Context, v locked.Version, nth int) error {
	chunks, err := v.Content()
	if err != nil {
		return err
	}
	folders, last := split(v.Key)
	if err := b.enter(ctx, append([]string{VersionsFolder}, folders...)); err != nil {
		return err
	}
	mark := "%" + string(v.Version())
	if nth > 1 {
		mark += "-" + strconv.Itoa(nth)
	}
	e, err := b.file(ctx, escape(last, mark), v.Object, chunks)
	if err != nil {
		return err
	}
	in := b.open[len(b.open)-1]
	in.touch(snapshot.TimeOf(v.Modified))
	b.put(in, e)
	b.Versions.Added++
	return b.makeRoom()
}

// folderName returns the name of the open folder at a level. Below VersionsFolder no folder can have a version's name.
func (b *builder) folderName(level int) string {
	part := b.open[level].part
	switch {
	case b.inVersions && level == 1:
		return VersionsFolder
	case b.inVersions && strings.Contains(part, "%"):
		return escape(part, folderMark)
	}
	return nameOf(part, folderMark)
}
