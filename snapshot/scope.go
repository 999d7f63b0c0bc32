package snapshot

import (
	"maps"
	"path"
	"slices"
	"strings"

	"holdfast/snapshot/treepath"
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
		if then.InGiven(p) && now.Listed(p) {
			paths = append(paths, p)
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// Disks returns a scope in which mount points count as given paths.
func (s Snapshot) Disks() Scope {
	if s.Omitted != nil {
		s.Paths = slices.Concat(s.Paths, s.Omitted.Mounts)
	}
	return s.Scope()
}

// Scope tells which paths a backup set out to store. Only inside it does a path's absence from the
// snapshot mean that the path did not exist, or is listed as unread. Its methods take paths in the
// snapshot.
type Scope struct {
	given    map[string]bool
	sorted   []string // the given paths
	omitted  map[string]bool
	exclude  *Matcher
	markers  []TagRule
	ignoring *ignoreScope // nil without ignore files
	recorded bool         // the snapshot has an Omitted
	unsure   bool         // which is truncated or invalid
}

// Given returns the set of the given paths, which the caller must not change.
func (s Scope) Given() map[string]bool { return s.given }

// Markers returns the rules that left out folders by a file in them.
func (s Scope) Markers() []TagRule { return s.markers }

// Scope returns the scope of the backup. With Within it is that of the enclosing folders.
func (s Snapshot) Scope() Scope { return NewScope(Texts(s.Paths), s.Omitted) }

// NewScope takes the paths as they were given; none stand for the root. The record may be nil.
func NewScope(paths []string, o *Omitted) Scope {
	s := Scope{given: PathSet(paths), recorded: o != nil}
	if len(paths) == 0 {
		s.given[""] = true
	}
	s.sorted = slices.Sorted(maps.Keys(s.given))
	if o != nil {
		var badPattern, badMarker error
		s.omitted = PathSet(Texts(o.Paths))
		s.exclude, badPattern = recordedMatcher(Texts(o.Exclude), Texts(o.IExclude))
		s.markers, badMarker = TagRules(Texts(o.Markers), false)
		s.ignoring = newIgnoreScope(o)
		s.unsure = o.IsIncomplete() || badPattern != nil || badMarker != nil
	}
	return s
}

// Covers reports whether the backup was to read the file, or list the folder, at a path.
func (s Scope) Covers(at string) bool {
	marker := false // the previous step was a marker, which is stored in an omitted folder
	for p := range treepath.Upward(treepath.Join(at)) {
		switch {
		case s.omitted[p] && !marker:
			return false
		case s.given[p]:
			return !s.ignores(treepath.Join(at))
		case s.exclude.MatchItself(p):
			return false
		}
		marker = slices.ContainsFunc(s.markers, func(t TagRule) bool { return t.name == path.Base(p) })
	}
	return false
}

// Omits reports whether a path lies in a given one, and all of it was deliberately left out.
func (s Scope) Omits(at string) bool {
	at = treepath.Join(at)
	return s.InGiven(at) && !s.Leads(at) && !s.Covers(at)
}

// InGiven reports whether at is a given path, or lies below one.
func (s Scope) InGiven(at string) bool {
	for p := range treepath.Upward(at) {
		if s.given[p] {
			return true
		}
	}
	return false
}

// Names reports whether a path was given or leads to one that was: a backup follows links there.
func (s Scope) Names(at string) bool { return s.given[at] || s.Leads(at) }

// OnTheWay reports whether a folder is stored only because it leads to a given path.
func (s Scope) OnTheWay(at string) bool { return s.Leads(at) && !s.given[at] && !s.Covers(at) }

// Listed reports whether the backup is known to have listed a folder. Without a record, a folder
// between two given paths may have been a link or a mount that was only passed through.
func (s Scope) Listed(at string) bool {
	return !s.unsure && s.Covers(at) && (s.recorded || s.given[at] || !s.Leads(at))
}

// PathSet holds absolute paths as they are in snapshots.
func PathSet(paths []string) map[string]bool {
	set := make(map[string]bool, len(paths))
	for _, p := range paths {
		set[SourcePath(p)] = true
	}
	return set
}

// Leads reports whether a folder lies above a given path. Such folders are not listed: a hostile
// snapshot can name a path with millions of them.
func (s Scope) Leads(at string) bool {
	i, _ := slices.BinarySearch(s.sorted, at+"/")
	return i < len(s.sorted) && strings.HasPrefix(s.sorted[i], at+"/")
}

// Texts converts the byte strings of a snapshot to strings.
func Texts(items [][]byte) []string {
	out := make([]string, len(items))
	for i, p := range items {
		out[i] = string(p)
	}
	return out
}

// This file holds the rule of which items of an older snapshot a newer one supplies.

// Common returns the given paths of either scope that lie in a given path of the other.
func (s Scope) Common(other Scope) []string {
	paths := slices.DeleteFunc(slices.Concat(s.sorted, other.sorted), func(p string) bool { return !s.InGiven(p) || !other.InGiven(p) })
	slices.Sort(paths)
	return slices.Compact(paths)
}
