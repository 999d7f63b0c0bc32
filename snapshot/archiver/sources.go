package archiver

import (
	"maps"
	"path/filepath"
	"slices"
	"sync/atomic"

	"holdfast/snapshot"
)

// sources are the given paths as a tree from the root, common parents merged.
type sources struct {
	name     string // one element; empty for the root
	path     string // where it is read in the file system
	live     string // as it was given, which differs from path if Options.ReadFrom covers it
	given    bool
	listed   bool // in a list, and not by itself
	up       *sources
	children map[string]*sources
	files    atomic.Int64 // stored at it or below
	sized    atomic.Int64 // of these, how many are not empty
	closed   atomic.Bool  // another user's link leads it into a folder that is not open to all

	redirected bool // path is not in the folder of up
}

// newSources merges absolute, clean paths.
func newSources(abs []string) *sources {
	root := &sources{path: string(filepath.Separator), live: string(filepath.Separator)}
	for _, p := range abs {
		at := root
		prefix := filepath.VolumeName(p) + string(filepath.Separator)
		for i, e := range snapshot.Elements(p) {
			volume := i == 0 && filepath.VolumeName(p) != ""
			if !volume {
				prefix = filepath.Join(prefix, e)
			}
			at = at.child(e, prefix)
		}
		at.given = true
	}
	return root
}

func (s *sources) child(name, path string) *sources {
	if s.children == nil {
		s.children = map[string]*sources{}
	}
	c := s.children[name]
	if c == nil {
		c = &sources{name: name, path: path, live: path, up: s}
		s.children[name] = c
	}
	return c
}

// sorted returns the children by name, bytewise.
func (s *sources) sorted() []*sources {
	if s == nil {
		return nil
	}
	out := make([]*sources, 0, len(s.children))
	for _, name := range slices.Sorted(maps.Keys(s.children)) {
		out = append(out, s.children[name])
	}
	return out
}

// list marks the paths that come from a list.
func (s *sources) list(abs []string) {
	for _, p := range abs {
		at := s
		for _, e := range snapshot.Elements(p) {
			if at = at.under(e); at == nil {
				break
			}
		}
		if at != nil {
			at.listed = true
		}
	}
}

// holds counts a file of that size that was stored at s or below.
func (s *sources) holds(size int64) {
	for ; s != nil; s = s.up {
		s.files.Add(1)
		if size > 0 {
			s.sized.Add(1)
		}
	}
}

// without returns the given paths of which count is zero.
func (s *sources) without(count func(*sources) int64) []string {
	var out []string
	if s.given && count(s) == 0 {
		out = append(out, s.live)
	}
	for _, c := range s.sorted() {
		out = append(out, c.without(count)...)
	}
	return out
}

// under returns the source of that name below s; nil if nothing there was given.
func (s *sources) under(name string) *sources {
	if s == nil {
		return nil
	}
	return s.children[name]
}

// merge adds to sorted names those of what was given here, so that what was given
// and is not there is noticed.
func (s *sources) merge(names []string) []string {
	if s == nil || len(s.children) == 0 {
		return names
	}
	for name := range s.children {
		names = append(names, name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// volumes returns the folders directly below s, in order.
func (s *sources) volumes() []snapshot.Volume {
	var all []snapshot.Volume
	for _, child := range s.sorted() {
		all = append(all, snapshot.Volume{Name: child.name, Path: child.path})
	}
	return all
}
