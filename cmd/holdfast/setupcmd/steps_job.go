package setupcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/jobcmd"
	"holdfast/cmd/holdfast/watchcmd"
	"holdfast/internal/notify"
	"holdfast/vault/jobs"
)

// laterSteps follow once the vault exists. The timer comes before the first backup, which may be cut off;
// the drill after it, since it needs a snapshot.
func (s *installer) laterSteps(ctx context.Context) (err error) {
	if err := s.openSteps(ctx); err != nil {
		return err
	}
	if s.plan.Draft, err = jobs.OpenDraft(s.plan.Draft.File); err != nil { // it may have been edited during the questions
		return s.badConfig(err)
	}
	if err := s.plan.FindJobs(); err != nil {
		return err
	}
	if err := s.lost.resumeAndAsk(ctx); err != nil {
		return err
	}
	s.lost.handOnStep()
	if err := s.asScheduled(func() error { return s.applying().Notify(ctx) }); err != nil {
		return s.refused(err)
	}
	if err := s.applying().Jobs(ctx); err != nil {
		return s.refused(err)
	}
	all, err := s.plan.Draft.Select(s.plan.JobNames...)
	if err != nil {
		return err
	}
	if len(s.plan.JobNames) == 0 { // Select has returned the jobs of other vaults
		all = nil
	}
	book := jobs.OpenBook(s.plan.Home.Dir)
	timed := s.scheduleStep(ctx, book, all)
	err = s.backupStep(ctx, book, all)
	err = errors.Join(err, s.finishMove(ctx, len(all) > 0))
	s.lost.nameLosses(ctx)
	if s.moving != nil { // the other steps need the vault under its name
		return err
	}
	s.succeedStep(ctx)
	err = errors.Join(err, s.lost.resumeCopies(ctx))
	if s.saved && len(all) > 0 {
		s.drillStep(ctx, timed)
	}
	if s.saved {
		s.offsiteStep(ctx)
	}
	if len(all) == 0 && len(s.plan.Successor().SettingsHere().AccessKeys) == 0 {
		s.todo(todoNoJob, "No job backs up anything on this machine yet. To add one:", s.command("setup", "PATH"))
	}
	s.nameOtherServers()
	return err
}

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
			s.step("schedule", stateSkipped, "No timer starts job %s.", j.Name)
			s.todo("run_job", "Start the backups yourself, or give the job a schedule in "+j.File+":", s.command("run", j.Name))
		case jobcmd.HasTimer(ctx, book, j):
			s.scheduled(ctx, book, j, statePresent)
			timed = true
		default:
			if err := jobcmd.InstallJobs(ctx, s.part(), book, []jobs.Job{j}, s.timers); err != nil {
				s.failed("schedule", "Backups are NOT scheduled", err)
				s.todo("run_job", "Until then, start the backups yourself:", s.command("run", j.Name))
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
	s.saved = true
	for _, j := range all {
		state, _ := book.State(j.Name, s.Clock())
		if s.plan.HasBackedUp(j.Name, state) {
			s.step("backup", statePresent, "Job %s has made its first backup.", j.Name)
			continue
		}
		err := s.asScheduled(func() error { return s.runJob(ctx, j) })
		failed = errors.Join(failed, err)
		switch {
		case err == nil:
			s.step("backup", stateDone, "The first snapshot is saved.")
		case slices.Contains([]exit.Kind{exit.Unread, exit.Below}, exit.Explain(err).Exit):
			s.brief = false // the short form would only say that it is saved
			s.step("backup", stateDone, "The first snapshot is saved, but with a problem; see the error below.")
		default:
			s.step("backup", stateFailed, "The backup has not succeeded.")
			s.saved = false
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
	if !s.JSON {
		a.DiscardResults()
	}
	return jobcmd.Run(ctx, a, j.File, j.Name)
}

func (s *installer) drillStep(ctx context.Context, timed bool) {
	if !timed || !s.plan.Full {
		s.step("drill", stateSkipped, "No timer tests whether the files can be restored.")
		if s.plan.Full {
			s.todo("run_drill", "Test once a week that the files can be restored:", s.command("drill"))
		}
		return
	}
	added, err := watchcmd.EnsureDrill(ctx, s.part(), s.namedConfig(), s.timers)
	switch {
	case err != nil:
		s.failed("drill", "The weekly test of restoring is NOT scheduled", err)
	case s.idle:
		s.step("drill", stateSkipped, "The test of restoring waits for the scheduler too.")
	case added:
		s.step("drill", stateDone, "Every week, a test restores some files.")
	default:
		s.step("drill", statePresent, "A regular test restores some files.")
	}
}
