package snapshot

import (
	"iter"
	"maps"
	"path"
	"slices"
	"strings"
)

// Scope tells which paths a backup set out to store. Only inside it does a path's absence from the
// snapshot mean that the path did not exist, or is listed as unread. Its methods take paths in the
// snapshot.
type Scope struct {
	given    map[string]bool
	sorted   []string // the given paths
	omitted  map[string]bool
	exclude  *Matcher
	markers  []tagRule
	ignoring *ignoreScope // nil without ignore files
	recorded bool         // the snapshot has an Omitted
	unsure   bool         // which is truncated or invalid
}

// Scope returns the scope of the backup. With Within it is that of the enclosing folders.
func (s Snapshot) Scope() Scope { return newScope(texts(s.Paths), s.Omitted) }

// newScope takes the paths as they were given; none stand for the root. The record may be nil.
func newScope(paths []string, o *Omitted) Scope {
	s := Scope{given: pathSet(paths), recorded: o != nil}
	if len(paths) == 0 {
		s.given[""] = true
	}
	s.sorted = slices.Sorted(maps.Keys(s.given))
	if o != nil {
		var badPattern, badMarker error
		s.omitted = pathSet(texts(o.Paths))
		s.exclude, badPattern = recordedMatcher(texts(o.Exclude), texts(o.IExclude))
		s.markers, badMarker = tagRules(ArchiveOptions{ExcludeIfPresent: texts(o.Markers)})
		s.ignoring = newIgnoreScope(o)
		s.unsure = o.isIncomplete() || badPattern != nil || badMarker != nil
	}
	return s
}

// Covers reports whether the backup was to read the file, or list the folder, at a path.
func (s Scope) Covers(at string) bool {
	marker := false // the previous step was a marker, which is stored in an omitted folder
	for p := range upward(join(at)) {
		switch {
		case s.omitted[p] && !marker:
			return false
		case s.given[p]:
			return !s.ignores(join(at))
		case s.exclude.matchItself(p):
			return false
		}
		marker = slices.ContainsFunc(s.markers, func(t tagRule) bool { return t.name == path.Base(p) })
	}
	return false
}

// Omits reports whether a path lies in a given one, and all of it was deliberately left out.
func (s Scope) Omits(at string) bool {
	at = join(at)
	return s.inGiven(at) && !s.leads(at) && !s.Covers(at)
}

func (s Scope) inGiven(at string) bool {
	for p := range upward(at) {
		if s.given[p] {
			return true
		}
	}
	return false
}

// Names reports whether a path was given or leads to one that was: a backup follows links there.
func (s Scope) Names(at string) bool { return s.given[at] || s.leads(at) }

// onTheWay reports whether a folder is stored only because it leads to a given path.
func (s Scope) onTheWay(at string) bool { return s.leads(at) && !s.given[at] && !s.Covers(at) }

// listed reports whether the backup is known to have listed a folder. Without a record, a folder
// between two given paths may have been a link or a mount that was only passed through.
func (s Scope) listed(at string) bool {
	return !s.unsure && s.Covers(at) && (s.recorded || s.given[at] || !s.leads(at))
}

// marks reports whether the backup would leave out the content of a folder for a marker in it.
func (s Scope) marks(f *folder) bool {
	return slices.ContainsFunc(s.markers, func(t tagRule) bool { return t.in(f) })
}

// upward yields a path as join writes it, then each folder above it; the root is empty.
func upward(at string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for i := len(at); i >= 0; i-- {
			if (i == len(at) || at[i] == '/') && !yield(at[:i]) {
				return
			}
		}
	}
}

// pathSet holds absolute paths as they are in snapshots.
func pathSet(paths []string) map[string]bool {
	set := make(map[string]bool, len(paths))
	for _, p := range paths {
		set[sourcePath(p)] = true
	}
	return set
}

// leads reports whether a folder lies above a given path. Such folders are not listed: a hostile
// snapshot can name a path with millions of them.
func (s Scope) leads(at string) bool {
	i, _ := slices.BinarySearch(s.sorted, at+"/")
	return i < len(s.sorted) && strings.HasPrefix(s.sorted[i], at+"/")
}

func texts(items [][]byte) []string {
	out := make([]string, len(items))
	for i, p := range items {
		out[i] = string(p)
	}
	return out
}

// Scope returns the scope of a backup of some paths, as far as it is known before the walk: by the paths and patterns.
func (o ArchiveOptions) Scope(paths []string) Scope {
	var record omissions
	record.rules(o.Exclude, nil)
	return newScope(paths, &record.Omitted)
}
