package resume

import (
	"path/filepath"
	"slices"
	"strings"

	"holdfast/recovery/settings"
)

// This file compares a lost machine's paths with those that the owner has typed. It looks at no file.

// BackedUp reports whether a machine has backed up something with the name of one of some paths.
func BackedUp(m settings.Machine, paths []string) bool {
	return slices.ContainsFunc(m.Sources, func(s settings.Source) bool {
		return slices.ContainsFunc(s.Paths, func(old string) bool { return len(namesakes(old, paths)) > 0 })
	})
}

func namesakes(path string, among []string) []string {
	return slices.DeleteFunc(slices.Clone(among), func(other string) bool { return filepath.Base(other) != filepath.Base(path) })
}

// MoveTo lets the jobs follow folders that have come back in another place, with their exclusions. A typed path replaces
// an old one if no other of either has that name.
func (l *Lost) MoveTo(typed []string) {
	var old []string
	for _, j := range l.Jobs {
		old = Union(old, j.Paths())
	}
	for _, to := range typed {
		from := namesakes(to, old)
		if len(from) != 1 || from[0] == to || len(namesakes(to, typed)) != 1 {
			continue
		}
		l.File = "" // it has the old place
		for i, j := range l.Jobs {
			for _, key := range []string{"paths", "exclude", "iexclude"} {
				j.Keys = j.Keys.With(key, moved(j.Keys.Values(key), from[0], to)...)
			}
			l.Jobs[i] = j
		}
	}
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
