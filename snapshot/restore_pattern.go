package snapshot

import (
	"context"
	"errors"
	"slices"
	"strings"

	"holdfast/internal/visible"
	"holdfast/seal"
)

// Patterns say where the patterns of a restore begin, for those that have matched nothing: see
// Matcher.Unmatched.
type Patterns struct {
	Begin   string // a path in the snapshot
	Example string // something there, as patterns see it
}

// see asks all patterns about a path, before it is decided about, and remembers an example: a
// file, if there is one.
func (r *restoring) see(rel string, t Type) {
	r.options.Include.Match(rel)
	r.options.Exclude.matchItself(rel)
	if r.example == "" || r.exampleDir && t != Dir {
		r.example, r.exampleDir = rel, t == Dir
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
	if ignoresCase {
		r.options.Exclude = r.options.Exclude.foldingPaths()
	}
	patterns := slices.Clone(r.options.Exclude.patterns)
	for i, p := range patterns {
		for _, top := range r.tops {
			prefix := split(top)
			n := len(prefix)
			if !p.anchored || n == 0 || n >= len(p.elements) || !slices.EqualFunc(p.elements[:n], prefix, p.shows) {
				continue
			}
			if _, err := Find(ctx, r.src, root, r.base+"/"+prefix[0]); errors.Is(err, ErrNotFound) {
				patterns[i].elements = p.elements[n:]
				break
			}
		}
	}
	r.typed, r.options.Exclude = r.options.Exclude, &Matcher{patterns}
}

// excludedInFull reports whether an exclusion matches the full path of something in the target, or
// of one of its folders there.
func (r *restoring) excludedInFull(rel string) bool {
	for p := range upward(rel) {
		if p != "" && slices.ContainsFunc(r.tops, func(top string) bool { return r.typed.matchItself(top + p) }) {
			return true
		}
	}
	return false
}

// shows reports whether an element of the pattern is a name as it is shown.
func (p pattern) shows(element, name string) bool {
	if p.fold {
		name = lower(name)
	}
	return visible.Shows(element, name)
}

// foldingPaths returns a matcher whose patterns from the root ignore case, as paths do on Windows. The two
// matchers share the record of which patterns were used.
func (m *Matcher) foldingPaths() *Matcher {
	out := &Matcher{}
	for i, p := range m.patterns {
		if !p.anchored || p.fold || out.add(p.text, true) != nil {
			out.patterns = append(out.patterns, p)
		}
		out.patterns[i].used = p.used
	}
	return out
}
