package setupcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/notify"
	"holdfast/vault/jobs"
)

// part returns the app for a step of another command. Only its warnings are shown.
func (s *session) part() *cli.App {
	a := s.ForStep(s.plan.Name)
	a.Quiet, a.Wait = true, s.Wait
	a.DiscardResults()
	return a
}

func labelsOf(routes []notify.Route) string {
	var labels []string
	for _, r := range routes {
		labels = append(labels, r.Label)
	}
	return strings.Join(labels, " and ")
}

// scheduleStep reports whether the machine has timers.
func (s *installer) scheduleStep(ctx context.Context, book jobs.Book, all []jobs.Job) (timed bool) {
	for _, j := range all {
		switch {
		case s.plan.NoSchedule || j.Schedule.IsZero():
			s.session.step("schedule", stateSkipped, "No timer starts job %s.", j.Name)
			s.session.todo("run_job", "Start the backups yourself, or give the job a schedule in "+j.File+":", s.session.command("run", j.Name))
		case s.session.work.HasTimer(ctx, book, j):
			s.scheduled(ctx, book, j, statePresent)
			timed = true
		default:
			if err := s.session.work.InstallJobs(ctx, s.session.part(), book, []jobs.Job{j}, s.session.timers); err != nil {
				s.session.failed("schedule", "Backups are NOT scheduled", err)
				s.session.todo("run_job", "Until then, start the backups yourself:", s.session.command("run", j.Name))
				continue
			}
			s.scheduled(ctx, book, j, stateDone)
			timed = true
		}
	}
	return timed
}

// backupStep runs each job that has not succeeded in this vault, or has failed since.
func (s *installer) backupStep(ctx context.Context, book jobs.Book, all []jobs.Job) (failed error) {
	s.session.saved = true
	for _, j := range all {
		state, _ := book.State(j.Name, s.session.Clock())
		if s.plan.HasBackedUp(j, state) {
			s.session.step("backup", statePresent, "Job %s has made its first backup.", j.Name)
			continue
		}
		err := s.session.asScheduled(func() error { return s.session.runJob(ctx, j) })
		failed = errors.Join(failed, err)
		switch {
		case err == nil:
			s.session.step("backup", stateDone, "The first snapshot is saved.")
		case slices.Contains([]exit.Kind{exit.Unread, exit.Below}, exit.Explain(err).Exit):
			s.session.brief = false // the short form would only say that it is saved
			s.session.step("backup", stateDone, "The first snapshot is saved, but with a problem; see the error below.")
		default:
			s.session.step("backup", stateFailed, "The backup has not succeeded.")
			s.session.saved = false
		}
	}
	return failed
}

// runJob is holdfast run. Its progress is shown, and its results only as JSON.
func (s *session) runJob(ctx context.Context, j jobs.Job) error {
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("job %s: %w", j.Name, err)
	}
	a := s.ForStep(s.plan.Name)
	a.Batch = s.plan.JobNames
	doing := "Backing up " + strings.Join(append(j.Values("paths"), j.Values("stdin-name")...), ", ") + " ..."
	if s.showsCaption() {
		a.Caption = s.backupCaption(doing)
	} else {
		s.say("%s", doing)
	}
	s.Annotate(func() { a.DiscardResults() })
	return s.work.RunJob(ctx, a, j.File, j.Name)
}

func (s *installer) drillStep(ctx context.Context, timed bool) {
	if !timed || !s.plan.StaysFull() {
		s.session.step("drill", stateSkipped, "No timer tests whether the files can be restored.")
		if s.plan.StaysFull() {
			s.session.todo("run_drill", "Test once a week that the files can be restored:", s.session.command("drill"))
		}
		return
	}
	added, err := s.session.work.EnsureDrill(ctx, s.session.part(), s.session.namedConfig(), s.session.timers)
	switch {
	case err != nil:
		s.session.failed("drill", "The weekly test of restoring is NOT scheduled", err)
	case s.session.idle:
		s.session.step("drill", stateSkipped, "The test of restoring waits for the scheduler too.")
	case added:
		s.session.step("drill", stateDone, "Every week, a test restores some files.")
	default:
		s.session.step("drill", statePresent, "A regular test restores some files.")
	}
}
