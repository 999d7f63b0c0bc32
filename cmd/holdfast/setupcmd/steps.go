package setupcmd

import (
	"context"

	"holdfast/app/setup"
	"holdfast/vault/jobs"
)

// laterSteps follow once the vault exists. The plan says which are due, and in which order.
func (s *installer) laterSteps(ctx context.Context) error {
	if err := s.session.openSteps(ctx); err != nil {
		return err
	}
	return s.plan.TakeJobSteps(ctx, &stepper{installer: s})
}

// stepper implements setup.Stepper.
type stepper struct {
	installer *installer
	jobs      []jobs.Job // of the vault, once they are written
	timed     bool       // the machine has timers
}

// Progress is what the steps have reported.
func (t *stepper) Progress() setup.Progress {
	s := t.installer.session
	return setup.Progress{HasJobs: len(t.jobs) > 0, Saved: s.saved, Moving: s.moving != nil}
}

// Take takes one step, and shows its result.
func (t *stepper) Take(ctx context.Context, step setup.JobStep) (err error) {
	i, s := t.installer, t.installer.session
	switch step {
	case setup.RereadJobs:
		err = s.refused(s.plan.RereadJobs())
	case setup.ResumeLost:
		err = i.lost.resumeAndAsk(ctx)
	case setup.HandOnLost:
		i.lost.handOnStep()
	case setup.PrepareRights:
		s.noteRights(s.applying().PrepareRights(ctx, s.Open))
	case setup.TestRoutes:
		err = s.refused(s.asScheduled(func() error { return s.applying().Notify(ctx) }))
	case setup.WriteJobs:
		if err := s.applying().Jobs(ctx); err != nil {
			return s.refused(err)
		}
	case setup.StartLogs:
		t.jobs, err = i.startLogs(ctx)
	case setup.ScheduleJobs:
		t.timed = i.scheduleStep(ctx, jobs.OpenBook(s.plan.Home.Dir), t.jobs)
	case setup.BackUp:
		err = i.backupStep(ctx, jobs.OpenBook(s.plan.Home.Dir), t.jobs)
	case setup.ReportLogs:
		i.reportLogs(ctx)
	case setup.FinishMove:
		err = i.finishMove(ctx, len(t.jobs) > 0)
	case setup.NameLosses:
		i.lost.nameLosses(ctx)
	case setup.NarrowRights:
		s.noteRights(s.applying().NarrowRights(ctx, s.Open, t.Progress()))
	case setup.SucceedOld:
		i.succeedStep(ctx)
	case setup.ResumeCopies:
		err = i.lost.resumeCopies(ctx)
	case setup.ScheduleDrill:
		i.drillStep(ctx, t.timed)
	case setup.AddOffsite:
		i.offsiteStep(ctx)
	case setup.NameNoJob:
		s.todo(todoNoJob, "No job backs up anything on this machine yet. To add one:", s.command("setup", "PATH"))
	case setup.NameServers:
		i.nameOtherServers()
		i.nameLinks()
	}
	return err
}
