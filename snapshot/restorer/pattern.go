package restorer

import (
	"context"
	"errors"
	"slices"
	"strings"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/treepath"
)

// Patterns say where the patterns of a restore begin, for those that have matched nothing: see
// Matcher.Unmatched.
type Patterns struct {
	Begin   string // a path in the snapshot
	Example string // something there, as patterns see it
}

// see asks all patterns about a path, before it is decided about, and remembers an example: a
// file, if there is one.
func (r *restoring) see(rel string, t snapshot.Type) {
	r.options.Include.Match(rel)
	r.options.Exclude.MatchItself(rel)
	if r.example == "" || r.exampleDir && t != snapshot.Dir {
		r.example, r.exampleDir = rel, t == snapshot.Dir
	}
}

func (r *restoring) patterns() Patterns {
	return Patterns{"/" + strings.TrimPrefix(r.base, "/"), r.example}
}

// anchorExcludes lets an exclusion be a full path, in the snapshot or in the target, as for a
// backup. Where the restored folder has an entry with the path's first name, it means that entry.
func (r *restoring) anchorExcludes(ctx context.Context, root seal.ChunkID) {
	if r.options.Exclude.Empty() {
		return
	}
	r.tops = append([]string{r.base}, r.targetPaths()...)
	isAbsent := func(name string) bool {
		_, err := snapshot.Find(ctx, r.src, root, r.base+"/"+name)
		return errors.Is(err, snapshot.ErrNotFound)
	}
	r.typed = r.options.Exclude.ForThisSystem()
	r.options.Exclude = r.typed.WithoutTops(r.tops, isAbsent)
}

// excludedInFull reports whether an exclusion matches the full path of something in the target, or
// of one of its folders there.
func (r *restoring) excludedInFull(rel string) bool {
	for p := range treepath.Upward(rel) {
		if p != "" && slices.ContainsFunc(r.tops, func(top string) bool { return r.typed.MatchItself(top + p) }) {
			return true
		}
	}
	return false
}
