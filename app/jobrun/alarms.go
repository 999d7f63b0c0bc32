package jobrun

import (
	"cmp"
	"context"
	"fmt"
	"maps"

	"holdfast/app/messages"
	"holdfast/health"
	"holdfast/health/lossalarm"
	"holdfast/internal/concern"
	"holdfast/internal/ident"
	"holdfast/internal/notify"
	"holdfast/internal/prose"
	"holdfast/vault/jobs"
	"holdfast/vault/news"
)

// withCurrentRoutes prefers the routes in a job's file to the stored ones. A job whose record names no file is looked up in config.
func withCurrentRoutes(s jobs.State, config string) jobs.State {
	if current, unread := Load(cmp.Or(s.File, config), []string{s.Name}); unread == nil {
		s.File, s.Notify = current[0].File, current[0].Notify()
	}
	return s
}

func (r Runner) routesOf(s jobs.Setup) []notify.Route {
	return s.Notify.Config().Routes(jobs.AlarmShell(s.File, r.Home.Dir))
}

// sendersOf returns a function for each route of a job's alarm or recovery. A monitor learns of the recovery by ping-success.
func (r Runner) sendersOf(ctx context.Context, s jobs.State) map[string]func() error {
	routes := r.routesOf(s.Setup)
	if url := s.Notify.PingFailure; url != "" && s.Alarm() != "" {
		routes = append(routes, notify.PingRoute(url))
	}
	senders := map[string]func() error{}
	for _, route := range routes {
		senders[route.Name] = func() error { return route.Send(ctx, r.Alarm(s)) }
	}
	return senders
}

// tellUnrecorded sends the alarm of a run that cannot be recorded, as when its name belongs to another file.
func (r Runner) tellUnrecorded(ctx context.Context, j jobs.Job, failure error) {
	now := r.Now()
	s := jobs.State{Name: j.Name, Now: now, Setup: SetupOf(r.Home, j), Runs: jobs.Runs{Started: now, Ended: now, Error: prose.OneLine(failure.Error())}}
	for _, send := range r.sendersOf(ctx, s) {
		if err := send(); err != nil {
			r.Events(Warning{messages.WarnNotSent, "send the alarm of job " + j.Name, err})
		}
	}
}

// tellAfterRun sends the news of a loss before the alarm of a job that has only met an empty source.
func (r Runner) tellAfterRun(ctx context.Context, s jobs.State) error {
	if health.OnlyEmptied(s) {
		_ = r.forwardNews(ctx, s) // a route that misses the loss gets the job's alarm
	}
	return r.Tell(ctx, s)
}

// Tell sends a job's alarm, or its end, where that was not sent yet.
func (r Runner) Tell(ctx context.Context, s jobs.State) error {
	senders := r.sendersOf(ctx, s)
	maps.DeleteFunc(senders, func(route string, _ func() error) bool { return health.OnlyEmptied(s) && r.knowsOfLoss(route, s) })
	if err := r.Book.Tell(s, senders); err != nil {
		return fmt.Errorf("send the alarm of job %s: %w", s.Name, err)
	}
	if err := r.Book.TellRecovery(s, senders); err != nil {
		return fmt.Errorf("announce the recovery of job %s: %w", s.Name, err)
	}
	return nil
}

// knowsOfLoss reports whether a route has a standing alarm about a loss from after the job's last success.
func (r Runner) knowsOfLoss(route string, s jobs.State) bool {
	vault, noVault := ident.ParseCID(s.Vault)
	if noVault != nil {
		return false
	}
	teller := concern.Teller{File: string(news.Watched(r.Home, vault)) + "-told"}
	return teller.HasTold(route, lossalarm.SuddenLoss, s.Succeeded)
}
