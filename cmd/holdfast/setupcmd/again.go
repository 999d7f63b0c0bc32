package setupcmd

import (
	"context"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/app/setup"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/jobcmd"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/snapshot/ignorefile"
	"holdfast/vault/jobs"
)

// This file holds what a repeated setup changes in the jobs that exist.

// readExclusions checks --ignore-file and --exclude, and makes the patterns mean the same in a job as in this folder.
func (s *session) readExclusions() (err error) {
	if err := ignorefile.CheckName(s.ignoreFile); err != nil && s.ignoreFile != "" {
		return exit.Usagef("--ignore-file: %w", err)
	}
	if s.exclude, err = setup.Exclusions(s.exclude); err != nil {
		return exit.Usagef("--exclude: %w", err)
	}
	for _, path := range s.sources.Paths {
		if slices.Contains(s.exclude, path) || slices.Contains(s.exclude, filepath.Base(path)) {
			return exit.Usagef("--exclude: it would leave out all of %s", path)
		}
	}
	return nil
}

// changesFor returns the change that gives a job the exclusions and the time of this run, and its effects.
func (s *session) changesFor(j jobs.Job) (change setup.Change, effects []string) {
	if len(j.Values("command")) == 0 {
		for _, pattern := range s.exclude {
			if !slices.Contains(j.Values("exclude"), pattern) {
				change.Exclude = append(change.Exclude, pattern)
				effects = append(effects, "leaves out "+pattern)
			}
		}
		if s.ignoreFile != "" && s.ignoreFile != j.Value("ignore-file") {
			change.IgnoreFile = &s.ignoreFile
			effects = append(effects, "applies ignore files named "+s.ignoreFile)
		}
	}
	if s.given("schedule") && !isSchedule(s.schedule, j.Schedule) {
		change.Schedule = s.schedule
		effects = append(effects, "runs "+s.schedule)
	}
	return change, effects
}

// changeStep brings a job of an earlier run in line with the flags.
func (s *session) changeStep(ctx context.Context, name string) error {
	found, err := s.draft.Select(name)
	if err != nil {
		return err
	}
	change, effects := s.changesFor(found[0])
	if len(effects) == 0 && slices.Contains(s.resumed, name) {
		return nil
	}
	if len(effects) == 0 {
		s.step("job", statePresent, "Job %s stays as it is in %s.", name, s.draft.File)
		return nil
	}
	a := s.part()
	a.Vault = "" // the job names its own
	timers := unattended.Flags{Scheduler: s.timers.Scheduler, User: s.timers.User, Wait: unattended.NetworkWait}
	if err := jobcmd.Change(ctx, a, found[0], change, timers); err != nil {
		s.failed("job", "Job "+name+" is NOT changed", err)
		return ctx.Err()
	}
	if s.draft, err = jobs.OpenDraft(s.draft.File); err != nil {
		return s.badConfig(err)
	}
	s.step("job", stateDone, "Job %s now %s.", name, strings.Join(effects, ", and "))
	return nil
}
