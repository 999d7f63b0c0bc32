package setupcmd

import (
	"context"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"holdfast/cmd/holdfast/internal/app/setup"
	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/vault/jobs"
)

// This file holds what a repeated setup changes in the jobs that exist.

// readExclusions checks the patterns of --exclude, and makes them mean the same in a job as in this folder.
func (s *session) readExclusions() (err error) {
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

// changesFor returns the flags of config change that give a job the exclusions and the time of this run, and their effects.
func (s *session) changesFor(j jobs.Job) (flags, effects []string) {
	if len(j.Values("command")) == 0 {
		for _, pattern := range s.exclude {
			if !slices.Contains(j.Values("exclude"), pattern) {
				flags, effects = append(flags, "--add-exclude="+pattern), append(effects, "leaves out "+pattern)
			}
		}
	}
	if s.given("schedule") && !isSchedule(s.schedule, j.Schedule) {
		flags = append(flags, "--schedule="+s.schedule, "--scheduler="+string(s.timers.Scheduler), "--user="+strconv.FormatBool(s.timers.User))
		effects = append(effects, "runs "+s.schedule)
	}
	return flags, effects
}

// changeStep brings a job of an earlier run in line with the flags.
func (s *session) changeStep(ctx context.Context, name string) error {
	found, err := s.draft.Select(name)
	if err != nil {
		return err
	}
	flags, effects := s.changesFor(found[0])
	if len(flags) == 0 && slices.Contains(s.resumed, name) {
		return nil
	}
	if len(flags) == 0 {
		s.step("job", statePresent, "Job %s stays as it is in %s.", name, s.draft.File)
		return nil
	}
	a := s.part()
	root := s.Tree(a)
	a.JSON, a.Quiet = s.JSON, true
	root.SetArgs(slices.Concat([]string{"config", "change", "--config=" + s.draft.File}, flags, []string{"--", name}))
	if err := root.ExecuteContext(ctx); err != nil {
		s.failed("job", "Job "+name+" is NOT changed", err)
		return ctx.Err()
	}
	if s.draft, err = jobs.OpenDraft(s.draft.File); err != nil {
		return s.badConfig(err)
	}
	s.step("job", stateDone, "Job %s now %s.", name, strings.Join(effects, ", and "))
	return nil
}
