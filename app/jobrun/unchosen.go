package jobrun

import (
	"context"
	"errors"
	"maps"
	"slices"

	"holdfast/internal/prose"
	"holdfast/vault/jobs"
)

// TellUnchosen sends the alarm of a run that has no name and cannot choose a job. If this machine has records of only
// one job of the file, that job was meant, and its run has failed. Otherwise no record changes, because the run says
// nothing about any one job.
//
// SPEC: If `run` has no name and cannot choose a job, each route of the file's jobs gets one alarm.
func (r Runner) TellUnchosen(ctx context.Context, file string, cause error) {
	now := r.Now()
	known := slices.DeleteFunc(r.Book.Look(now), func(s jobs.State) bool { return !s.IsFrom(file) })
	for i, s := range known {
		known[i] = withCurrentRoutes(s, file)
	}
	failed := jobs.Runs{Started: now, Ended: now, Error: jobs.Redact(prose.OneLine(cause.Error()))}
	senders := map[string]func() error{}
	for _, s := range slices.Backward(r.alarmTargets(file, known)) { // the first job of a route words its alarm
		maps.Copy(senders, r.sendersOf(ctx, jobs.State{Name: s.Name, Now: now, Setup: s.Setup, Runs: failed}))
	}
	if len(known) == 1 {
		err := r.record(ctx, known[0], jobs.Recording{Counts: true, Work: func() error { return cause }})
		if isRecorded := !errors.Is(err, jobs.ErrRunning); isRecorded {
			for route := range r.sendersOf(ctx, jobs.State{Setup: known[0].Setup, Runs: failed}) {
				delete(senders, route)
			}
		}
	}
	for _, route := range slices.Sorted(maps.Keys(senders)) {
		r.warnOf("send the alarm", senders[route]())
	}
}

// alarmTargets returns the known jobs of a file, and those that it has now. Without any, it returns the routes at the
// top of the file, as a job without a name.
func (r Runner) alarmTargets(file string, known []jobs.State) []jobs.State {
	all := slices.Clone(known)
	current, _ := Load(file, nil) // the alarm says why the file cannot be read
	for _, j := range current {
		all = append(all, jobs.State{Name: j.Name, Setup: SetupOf(r.Home, j)})
	}
	if len(all) > 0 {
		return all
	}
	shared, _ := r.Book.Shared(file) // likewise
	return []jobs.State{{Setup: shared}}
}
