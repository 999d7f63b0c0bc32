package resume

import (
	"slices"
	"strings"

	"holdfast/recovery/settings"
)

// RulesFor returns jobs for some folders of this machine, with the exclusions and keep rules that lost machines had for
// them. The jobs have no schedule, and name no command, route or other file. A job that lacks anything else of the old
// one gets another name, so that the old one stays open.
func RulesFor(machines []settings.Machine, folders []string) (all []settings.Job) {
	left := slices.Clone(folders)
	for _, m := range machines {
		l := Lost{Machine: m}
		l.Jobs = slices.Clone(m.Jobs)
		l.MoveTo(folders)
		for _, old := range l.Jobs {
			paths := slices.DeleteFunc(slices.Clone(old.Paths()), func(path string) bool { return !slices.Contains(left, path) })
			rules := slices.DeleteFunc(slices.Clone(old.Keys), func(k settings.Key) bool { return !isRule(k) })
			if len(paths) == 0 || len(rules) == 0 || m.Drafted {
				continue
			}
			left = slices.DeleteFunc(left, func(path string) bool { return slices.Contains(paths, path) })
			j := settings.Job{Name: old.Name, Keys: rules.With("paths", paths...)}
			if !covers(j.Keys, old.Keys.Without("vault", "schedule")) {
				j.Name += "-files"
			}
			all = append(all, j)
		}
	}
	return all
}

// isRule reports whether a key only chooses what is stored, how, and for how long.
func isRule(k settings.Key) bool {
	choosers := []string{"exclude", "iexclude", "exclude-caches", "exclude-if-present", "ignore-file", "one-file-system", "small-chunks"}
	isKnown := slices.Contains(choosers, k.Name) || strings.HasPrefix(k.Name, "keep.")
	return isKnown && !k.Withheld
}
