package setupcmd

import (
	"context"
	"os"
	"slices"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/health/timeralarm"
	"holdfast/internal/prose"
	"holdfast/internal/system/mounts"
	"holdfast/internal/system/timer"
	"holdfast/vault/jobs"
)

// scheduled ends the step for a job that has its timer. A user's systemd runs it after a logout only with lingering.
func (s *installer) scheduled(ctx context.Context, book jobs.Book, j jobs.Job, st state) {
	t, _ := book.State(j.Name, s.session.Clock())
	ofUser := t.User && timer.Scheduler(t.Scheduler) == timer.Systemd
	if ofUser {
		if err := timer.Linger(ctx); err != nil {
			s.cannotLinger(ctx, err)
			return
		}
	}
	for _, trouble := range timeralarm.Find(ctx, s.plan.Home.Dir) {
		if !slices.Contains(trouble.Jobs, j.Name) || trouble.Fault == timer.NoLingering {
			continue
		}
		s.session.step("schedule", st, "Backups are set for %s, but will NOT start: %s.", j.Schedule, trouble.Cause)
		s.todoOnce("start_scheduler", "No backup starts by itself: "+trouble.Cause+". To change that:", s.session.Sprintf("%v", trouble.Next))
		s.session.idle = true
		return
	}
	s.session.step("schedule", st, "Backups run %s.", j.Schedule)
	if home, _ := os.UserHomeDir(); ofUser && mounts.ComesWithLogin(home) { // the timer was installed below it
		s.todoOnce("repair_at_login", "Your home folder seems to be unlocked only when you log in. After a reboot, no backup runs until then. "+
			"To start the timers at each login:", s.session.Sprintf("echo '%v --quiet >/dev/null' >>~/.profile", timeralarm.RepairCommand()))
	}
}

// cannotLinger names the one command that is missing: the timers are installed and enabled.
func (s *installer) cannotLinger(ctx context.Context, why error) {
	verdict := "Backups stop when you log out"
	if timer.UserSystemdIsOff(ctx) {
		verdict, s.session.idle = "Backups do NOT start yet", true
	}
	s.session.step("schedule", stateFailed, "%s: %s", verdict, prose.Cut(prose.OneLine(why.Error()), 400))
	s.session.broken = append(s.session.broken, "schedule")
	s.todoOnce("fix_schedule", verdict+". An administrator must run this once:", timer.LingerCommand())
}

// todoOnce is todo for a step that each job repeats.
func (s *installer) todoOnce(kind, text string, items ...string) {
	if !slices.ContainsFunc(s.session.left, func(t messages.Todo) bool { return t.Kind == kind }) {
		s.session.todo(kind, text, items...)
	}
}

// asScheduled runs a step as the timer will, or as it is if there is to be no timer.
func (s *session) asScheduled(try func() error) error {
	if s.plan.NoSchedule {
		return try()
	}
	return unattended.AsTimer(try)
}
