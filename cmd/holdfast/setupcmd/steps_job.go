package setupcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"holdfast/app/setup"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/jobcmd"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/cmd/holdfast/watchcmd"
	"holdfast/internal/notify"
	"holdfast/vault/deletion/longpast"
	"holdfast/vault/jobs"
)

// laterSteps follow once the vault exists. The timer comes before the first backup, which may be cut off;
// the drill after it, since it needs a snapshot.
func (s *session) laterSteps(ctx context.Context) (err error) {
	if err := s.openSteps(ctx); err != nil {
		return err
	}
	if s.draft, err = jobs.OpenDraft(s.draft.File); err != nil { // it may have been edited during the questions
		return s.badConfig(err)
	}
	if err := s.findJobs(); err != nil {
		return err
	}
	if err := s.resumeAndAsk(ctx); err != nil {
		return err
	}
	s.handOnStep()
	if err := s.asScheduled(func() error { return s.notifyStep(ctx) }); err != nil {
		return err
	}
	if err := s.jobStep(ctx); err != nil {
		return err
	}
	if err := s.dumpStep(ctx); err != nil {
		return err
	}
	if err := s.smallChunksStep(); err != nil {
		return err
	}
	all, err := s.draft.Select(s.jobNames...)
	if err != nil {
		return err
	}
	if len(s.jobNames) == 0 { // Select has returned the jobs of other vaults
		all = nil
	}
	book := jobs.OpenBook(s.home.Dir)
	timed := s.scheduleStep(ctx, book, all)
	err = s.backupStep(ctx, book, all)
	err = errors.Join(err, s.finishMove(ctx, len(all) > 0))
	s.nameLosses(ctx)
	if s.moving != nil { // the other steps need the vault under its name
		return err
	}
	s.succeedStep(ctx)
	err = errors.Join(err, s.resumeCopies(ctx))
	if s.saved && len(all) > 0 {
		s.drillStep(ctx, timed)
	}
	if s.saved {
		s.offsiteStep(ctx)
	}
	if len(all) == 0 && len(s.settingsHere().AccessKeys) == 0 {
		s.todo(todoNoJob, "No job backs up anything on this machine yet. To add one:", s.command("setup", "PATH"))
	}
	s.nameOtherServers()
	return err
}

// part returns the app for a step of another command. Only its warnings are shown.
func (s *session) part() *cli.App {
	a := s.ForStep(s.name)
	a.Quiet, a.Wait = true, s.Wait
	a.DiscardResults()
	return a
}

// notifyStep saves new routes only after they have taken a test message, so a mistyped one can be given again.
func (s *session) notifyStep(ctx context.Context) error {
	routes, isNew := s.draft.Notify.Config(), false
	if !routes.HasRoute() {
		routes, isNew = s.tell, true
	}
	all := routes.Routes(unattended.ShellFor(s.draft.File))
	switch {
	case len(all) == 0 && s.jobsNotify():
		s.step("notify", statePresent, "The job says who is told of failures.")
		return nil
	case len(all) == 0:
		s.step("notify", stateSkipped, "No one will be told when a backup fails, or when a deletion is requested.")
		s.todo("notify", "To be told of failures, run setup again with --mail ADDRESS or --webhook URL.")
		return nil
	case !isNew && !s.needsJob():
		s.step("notify", statePresent, "Failures are to be reported by %s.", labelsOf(all))
		return nil
	}
	if err := unattended.SendTest(ctx, s.part(), all, unattended.TestMessage(s.id.String(), "")); err != nil {
		s.failed("notify", "The test message has failed, so no one may be told when a backup fails", err)
		if routes.Exec != "" && !s.noSchedule {
			s.say("The command ran as a timer will run it, without this shell's own variables.")
		}
		if !isNew {
			s.todo("test_notify", "Repeat the test message with:", s.command("config", "check", "--notify"))
		}
		return ctx.Err()
	}
	if isNew {
		if routes.SMTP == notify.DefaultSMTP {
			routes.SMTP = ""
		}
		if err := s.save(s.draft.WithNotify(routes)); err != nil {
			return err
		}
	}
	s.step("notify", stateDone, "A test message was sent by %s. Check that it has arrived.", labelsOf(all))
	return nil
}

// jobsNotify reports whether each path has a job with routes of its own.
func (s *session) jobsNotify() bool {
	return len(s.jobNames) > 0 && !s.needsJob() && !slices.ContainsFunc(s.draft.Jobs, func(j jobs.Job) bool {
		return slices.Contains(s.jobNames, j.Name) && !j.NotifyConfig().HasRoute()
	})
}

func labelsOf(routes []notify.Route) string {
	var labels []string
	for _, r := range routes {
		labels = append(labels, r.Label)
	}
	return strings.Join(labels, " and ")
}

func (s *session) save(next jobs.Draft, err error) error {
	if err == nil {
		err = next.Save()
	}
	if err != nil {
		return s.badConfig(err)
	}
	s.draft = next
	return nil
}

// jobBase is what all new jobs have in common.
func (s *session) jobBase() jobs.NewJob {
	j := jobs.NewJob{Vault: s.name}
	if s.full {
		j.Keep = setup.KeepFor(s.charter)
	}
	if !s.noSchedule {
		j.Schedule = s.schedule
	}
	return j
}

func (s *session) newJob() jobs.NewJob {
	j := s.jobBase()
	j.Name, j.Paths, j.Exclude = setup.NameAfter(s.unlisted.Paths[0], s.nameTaken), s.unlisted.Paths, slices.Concat(s.unlisted.Exclude, s.exclude)
	j.IgnoreFile = s.ignoreFile
	return j
}

func (s *session) nameTaken(name string) bool {
	old, known := jobs.OpenBook(s.home.Dir).State(name, s.now())
	return known && !old.IsFrom(s.draft.File) || slices.ContainsFunc(s.draft.Jobs, func(j jobs.Job) bool { return j.Name == name })
}

// jobStep changes the jobs of the paths, and adds one for the paths that have none.
func (s *session) jobStep(ctx context.Context) error {
	for _, name := range s.jobNames {
		if err := s.changeStep(ctx, name); err != nil {
			return err
		}
	}
	if !s.needsJob() {
		return nil
	}
	for _, j := range s.groupAsBefore(s.newJob()) {
		if err := s.addJob(j); err != nil {
			return err
		}
	}
	return nil
}

func (s *session) addJob(j jobs.NewJob) error {
	if err := s.save(s.draft.WithJob(j)); err != nil {
		return err
	}
	s.jobNames = append(s.jobNames, j.Name)
	past, _ := longpast.Stated(s.charter)
	switch {
	case j.Keep == (jobs.Keep{}):
		s.step("job", stateDone, "Job %s keeps every snapshot: this machine cannot thin out this vault unattended.", j.Name)
	case past.Monthly >= j.Keep.Monthly: // the long past decides for how long
		s.step("job", stateDone, "Job %s keeps every snapshot for %d days, and then one a month.", j.Name, j.Keep.Days)
	default:
		s.step("job", stateDone, "Job %s keeps every snapshot for %d days, and one a month for %d months.", j.Name, j.Keep.Days, j.Keep.Monthly)
	}
	return nil
}

// scheduleStep reports whether the machine has timers.
func (s *session) scheduleStep(ctx context.Context, book jobs.Book, all []jobs.Job) (timed bool) {
	for _, j := range all {
		switch {
		case s.noSchedule || j.Schedule.IsZero():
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

func isSchedule(text string, want jobs.Schedule) bool {
	got, err := jobs.ParseSchedule(text)
	return err == nil && got.String() == want.String()
}

// backupStep runs each job that has not succeeded in this vault, or has failed since.
func (s *session) backupStep(ctx context.Context, book jobs.Book, all []jobs.Job) (failed error) {
	s.saved = true
	for _, j := range all {
		state, _ := book.State(j.Name, s.Clock())
		hasSucceeded := !state.Succeeded.IsZero() && state.Error == "" && state.Vault == s.id.String()
		if hasSucceeded && s.start == startExisting && !s.carried && !slices.Contains(s.resumed, j.Name) {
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
	a := s.ForStep(s.name)
	a.Batch = s.jobNames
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

func (s *session) drillStep(ctx context.Context, timed bool) {
	if !timed || !s.full {
		s.step("drill", stateSkipped, "No timer tests whether the files can be restored.")
		if s.full {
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
