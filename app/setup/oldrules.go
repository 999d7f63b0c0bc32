package setup

import (
	"slices"

	"holdfast/recovery/resume"
	"holdfast/recovery/settings"
	"holdfast/vault/jobs"
)

// DeclineRules stands in Request.Decline for the rules that new jobs would inherit.
const DeclineRules = "rules"

// Heir is a new job, with the exclusions and keep rules that an earlier machine had for its folders.
type Heir struct {
	jobs.NewJob
	Rules settings.Keys // empty if the job has them anyway, or if they are declined
}

// Heirs returns the jobs for the paths that have none.
//
// SPEC: A job that `setup` adds gets the exclusions and keep rules that an earlier machine had for its folders.
func (s Successor) Heirs() (all []Heir) {
	if !s.NeedsJob() {
		return nil
	}
	old := resume.RulesFor(s.ruleGivers(), s.Unlisted.Paths)
	for _, j := range s.groupAsBefore(s.NewJob()) {
		rules := resume.RulesAt(old, j.Paths)
		if j.IgnoreFile != "" {
			rules = rules.Without("ignore-file")
		}
		if s.Given.SmallChunks {
			rules = rules.Without(SmallChunksKey)
		}
		isDeclined := slices.Contains(s.Decline, DeclineRules) || slices.Contains(s.Decline, DeclineAll)
		if isDeclined || !resume.Changes(rules, s.defaultKeys().Rules().With("exclude", j.Exclude...)) {
			rules = nil
		}
		all = append(all, Heir{j, rules})
	}
	return all
}

// ruleGivers returns the earlier machines, with those paths of their jobs that no job here backs up.
//
// SPEC: A folder of another name gets them only after a recovery or a take-over, and only from a job that no earlier run has resumed or declined.
func (s Successor) ruleGivers() (all []settings.Machine) {
	record, _ := s.Book().Load() // the command has reported that
	for _, l := range record.Machines {
		m := l.Machine
		m.Jobs = nil
		for _, j := range namesakesFirst(l.Jobs, s.NewJob().Name) {
			isOpen := !slices.Contains(l.Done, "job:"+j.Name) || slices.Contains(s.Decline, "job:"+j.Name)
			isSucceeded := l.IsGone() || l.Recovered
			_, paths := Split(s.JobsOfVault(), j.Paths())
			if !isOpen || !isSucceeded {
				paths = slices.DeleteFunc(paths, func(path string) bool {
					return !slices.Contains(s.Unlisted.Paths, path) || !resume.BackedUp(l.Machine, []string{path})
				})
			}
			j.Keys = j.Keys.With("paths", paths...)
			if len(paths) > 0 {
				m.Jobs = append(m.Jobs, j)
			}
		}
		all = append(all, m)
	}
	return all
}

// add returns a draft with the job. Its own exclusions come last, so that no old pattern takes one back.
func (h Heir) add(d jobs.Draft) (jobs.Draft, error) {
	old := slices.DeleteFunc(slices.Clone(h.Rules.Values("exclude")), func(pattern string) bool { return slices.Contains(h.Exclude, pattern) })
	h.Exclude = append(old, h.Exclude...)
	if h.KeepsAsBefore() {
		h.Keep = jobs.Keep{}
	}
	d, err := d.WithJob(h.NewJob)
	if err != nil {
		return d, err
	}
	return d.WithEdits(EditsOf(h.Name, h.Rules.Without("exclude"))...)
}

// KeepsAsBefore reports whether old keep rules replace those of setup.
func (h Heir) KeepsAsBefore() bool { return slices.ContainsFunc(h.Rules, isKeepRule) }
