package resume

import (
	"cmp"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/recovery/settings"
	"holdfast/snapshot"
)

// This file compares a lost machine's paths with those that the owner has typed. It lists only typed folders, and asks whether names exist.

// BackedUp reports whether a machine has backed up something with the name of one of some paths.
func BackedUp(m settings.Machine, paths []string) bool {
	return slices.ContainsFunc(m.Sources, func(s settings.Source) bool {
		return slices.ContainsFunc(s.Paths, func(old string) bool { return len(namesakes(old, paths)) > 0 })
	})
}

func namesakes(path string, among []string) []string {
	return slices.DeleteFunc(slices.Clone(among), func(other string) bool { return filepath.Base(other) != filepath.Base(path) })
}

// MoveTo lets the jobs follow folders that have come back in another place, with their exclusions.
// Jobs that come to share a folder get each other's exclusions.
func (l *Lost) MoveTo(typed []string) {
	var old []string
	for _, j := range l.Jobs {
		old = Union(old, j.Paths())
	}
	jobs := slices.Clone(l.Jobs)
	for _, from := range old {
		to := NewPlace(from, old, typed)
		if to == "" {
			continue
		}
		l.File = "" // it has the old place
		for i, j := range l.Jobs {
			if at := slices.Index(j.Paths(), from); at >= 0 {
				j.Keys = j.Keys.With("paths", unique(slices.Replace(slices.Clone(j.Paths()), at, at+1, to))...)
			}
			l.Jobs[i].Keys = withMovedPatterns(j.Keys, from, to)
		}
	}
	for i, j := range l.Jobs {
		for k, other := range l.Jobs {
			if i != k && sharePath(j, other) && !sharePath(jobs[i], jobs[k]) {
				l.Jobs[i].Keys = withPatternsOf(l.Jobs[i].Keys, other.Keys)
			}
		}
	}
}

// NewPlace returns the typed folder that has taken the place of an old path; empty if there is none.
//
// SPEC: A job follows a typed folder of the same name, or one that holds its folder, or else the only new one if its own is the only one that is gone.
func NewPlace(from string, old, typed []string) string {
	isPlaced := func(path string, among []string) bool {
		return len(namesakes(path, among)) > 0 || slices.ContainsFunc(among, func(other string) bool { return overlap(path, other) })
	}
	if same := namesakes(from, typed); len(same) == 1 && same[0] != from && len(namesakes(from, old)) == 1 {
		return same[0]
	}
	if slices.Contains(typed, from) {
		return ""
	}
	fresh := slices.DeleteFunc(slices.Clone(typed), func(to string) bool { return len(namesakes(to, old)) > 0 })
	if i := slices.IndexFunc(fresh, func(to string) bool { return folderIn(to, from) != "" }); i >= 0 {
		return fresh[i]
	}
	fresh = slices.DeleteFunc(fresh, func(to string) bool { return isPlaced(to, old) })
	gone := slices.DeleteFunc(slices.Clone(old), func(path string) bool { return isPlaced(path, typed) })
	if len(fresh) == 1 && slices.Equal(gone, []string{from}) && !exists(from) {
		return fresh[0]
	}
	return ""
}

// folderIn returns where a recovery into a folder has put an old path; empty if nowhere. The owner may have moved it up since.
func folderIn(folder, old string) string {
	rest := strings.TrimPrefix(path.Clean(snapshot.PathIn(old)), "/")
	places := []string{filepath.Join(folder, rest)}
	hosts, _ := os.ReadDir(folder) // a folder that cannot be listed has none
	for _, host := range hosts {
		places = append(places, filepath.Join(folder, host.Name(), rest))
	}
	for strings.Contains(rest, "/") && !exists(old) {
		_, rest, _ = strings.Cut(rest, "/")
		places = append(places, filepath.Join(folder, rest))
	}
	if i := slices.IndexFunc(places, exists); i >= 0 && filepath.IsLocal(rest) {
		return places[i]
	}
	return ""
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

func overlap(a, b string) bool {
	a, b = a+string(filepath.Separator), b+string(filepath.Separator)
	return strings.HasPrefix(a, b) || strings.HasPrefix(b, a)
}

func sharePath(a, b settings.Job) bool {
	return slices.ContainsFunc(a.Paths(), func(path string) bool { return slices.Contains(b.Paths(), path) })
}

func unique(list []string) (out []string) {
	for _, v := range list {
		out = Union(out, []string{v})
	}
	return out
}

// withMovedPatterns lets the exclusions below an old path follow it into a folder.
func withMovedPatterns(keys settings.Keys, from, to string) settings.Keys {
	if filepath.Base(from) != filepath.Base(to) {
		to = cmp.Or(folderIn(to, from), to)
	}
	for _, key := range []string{"exclude", "iexclude"} {
		keys = keys.With(key, moved(keys.Values(key), from, to)...)
	}
	return keys
}

func withPatternsOf(keys, other settings.Keys) settings.Keys {
	for _, key := range []string{"exclude", "iexclude"} {
		keys = keys.With(key, Union(keys.Values(key), other.Values(key))...)
	}
	return keys
}

func moved(values []string, from, to string) (out []string) {
	for _, v := range values {
		pattern := strings.TrimPrefix(v, "!")
		if rest, ok := strings.CutPrefix(pattern, from); ok && (rest == "" || rest[0] == filepath.Separator) {
			v = strings.TrimSuffix(v, pattern) + to + rest
		}
		out = append(out, v)
	}
	return out
}
