package resume

import (
	"slices"
	"strings"

	"holdfast/recovery/settings"
)

// RulesFor returns jobs for some folders of this machine, with the exclusions and keep rules that lost machines had for
// them. The jobs have no schedule, and name no command, route or other file. A job that lacks anything else of the old
// one gets another name, so that the old one stays open. The folders that no job follows get the rules of the jobs without a folder.
func RulesFor(machines []settings.Machine, folders []string) (all []settings.Job) {
	left := slices.Clone(folders)
	var homeless []settings.Job
	for _, m := range machines {
		l := Lost{Machine: withPatterns(m)}
		l.MoveTo(folders)
		free := slices.Clone(left)
		for _, old := range l.Jobs {
			paths := slices.DeleteFunc(slices.Clone(old.Paths()), func(path string) bool { return !slices.Contains(free, path) })
			if len(paths) == 0 {
				homeless = append(homeless, old)
				continue
			}
			left = slices.DeleteFunc(left, func(path string) bool { return slices.Contains(paths, path) })
			all = withJob(all, old, old.Keys.Rules(), paths, m.Drafted)
		}
	}
	var patterns settings.Keys
	for _, old := range homeless {
		patterns = withPatternsOf(patterns, old.Keys)
		for _, from := range old.Paths() {
			for _, to := range slices.DeleteFunc(slices.Clone(left), func(to string) bool { return overlap(from, to) }) {
				patterns = withPatternsOf(patterns, withMovedPatterns(old.Keys, from, to))
			}
		}
	}
	for _, old := range homeless {
		if len(old.Paths()) > 0 && len(left) > 0 {
			all = withJob(all, old, withPatternsOf(old.Keys.Rules(), patterns), left, true)
		}
	}
	return all
}

// RulesAt returns the rules for one job of some folders. Each folder's first job adds its patterns to the rules of the very first.
func RulesAt(all []settings.Job, folders []string) (rules settings.Keys) {
	for _, j := range all {
		left := slices.DeleteFunc(slices.Clone(folders), func(path string) bool { return slices.Contains(j.Paths(), path) })
		if len(left) == len(folders) {
			continue
		}
		if rules == nil {
			rules = j.Keys.Rules()
		}
		rules, folders = withPatternsOf(rules, j.Keys), left
	}
	return rules
}

// Changes reports whether old rules would change a job that has its own. Exclusions add up, and keep rules are replaced as a whole.
func Changes(old, own settings.Keys) bool {
	hasKeepRules := slices.ContainsFunc(old, func(k settings.Key) bool { return strings.HasPrefix(k.Name, "keep.") })
	dropsKeepRule := hasKeepRules && !covers(old, own.Without("exclude"))
	return dropsKeepRule || !covers(own, old)
}

// withJob adds a job with some rules of an old one, unless there are none. A guess does not end the old job.
func withJob(all []settings.Job, old settings.Job, rules settings.Keys, paths []string, isGuess bool) []settings.Job {
	j := settings.Job{Name: old.Name, Keys: rules.With("paths", paths...)}
	if isGuess || !covers(j.Keys, old.Keys.Without("vault", "schedule")) {
		j.Name += "-files"
	}
	if len(rules) == 0 || slices.ContainsFunc(all, func(other settings.Job) bool { return other.Name == j.Name }) {
		return all
	}
	return append(all, j)
}
