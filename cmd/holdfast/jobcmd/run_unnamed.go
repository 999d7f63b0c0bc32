package jobcmd

import (
	"context"
	"errors"
	"maps"
	"slices"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/internal/prose"
	"holdfast/vault/jobs"
)

// tellUnchosen sends the alarm of a run that has no name and cannot choose a job. If this machine has records of only
// one job of the file, that job was meant, and its run has failed. Otherwise no record changes, because the run says
// nothing about any one job.
//
// SPEC: If `run` has no name and cannot choose a job, each route of the file's jobs gets one alarm.
func tellUnchosen(ctx context.Context, a *cli.App, f unattended.JobFiles, cause error) {
	now := a.Clock()
	known := slices.DeleteFunc(f.Book.Look(now), func(s jobs.State) bool { return !s.IsFrom(f.Config) })
	for i, s := range known {
		known[i] = withCurrentRoutes(s, f.Config)
	}
	failed := jobs.Runs{Started: now, Ended: now, Error: jobs.Redact(prose.OneLine(cause.Error()))}
	senders := map[string]func() error{}
	for _, s := range slices.Backward(alarmTargets(f, known)) { // the first job of a route words its alarm
		maps.Copy(senders, sendersOf(ctx, jobs.State{Name: s.Name, Now: now, Setup: s.Setup, Runs: failed}))
	}
	if len(known) == 1 {
		err := recordRun(ctx, a, f.Book, known[0], jobs.Recording{Counts: true, Work: func() error { return cause }})
		if isRecorded := !errors.Is(err, jobs.ErrRunning); isRecorded {
			for route := range sendersOf(ctx, jobs.State{Setup: known[0].Setup, Runs: failed}) {
				delete(senders, route)
			}
		}
	}
	for _, route := range slices.Sorted(maps.Keys(senders)) {
		if err := senders[route](); err != nil {
			a.Warn("send the alarm: %v", err)
		}
	}
}

// alarmTargets returns the known jobs of a file, and those that it has now. Without any, it returns the routes at the
// top of the file, as a job without a name.
func alarmTargets(f unattended.JobFiles, known []jobs.State) []jobs.State {
	all := slices.Clone(known)
	current, _ := LoadJobs(f.Config, nil) // the alarm says why the file cannot be read
	for _, j := range current {
		all = append(all, jobs.State{Name: j.Name, Setup: jobSetup(j)})
	}
	if len(all) > 0 {
		return all
	}
	shared, _ := f.Book.Shared(f.Config) // likewise
	return []jobs.State{{Setup: shared}}
}
