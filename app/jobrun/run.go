package jobrun

import (
	"context"
	"errors"
	"fmt"
	"time"

	"holdfast/internal/errkind"
	"holdfast/internal/remedy"
	"holdfast/internal/system/priority"
	"holdfast/internal/system/shell"
	"holdfast/vault/jobs"
	"holdfast/vault/replica/lookup"
)

// Request names a job to run.
type Request struct {
	File, Job string
	Wait      time.Duration  // for the network
	Override  func(jobs.Job) // puts flags and variables above the keys of the file
}

// withPriority lowers the priority of a scheduled run. Timers are known by their wait for the network.
// A dump keeps the normal priority, since it holds its database for as long as it is read.
func (req Request) withPriority(ctx context.Context, j jobs.Job) context.Context {
	if req.Wait <= 0 || j.Value("command") != "" {
		return ctx
	}
	return priority.WithLow(ctx)
}

// Run runs a job, records the run, and sends its alarm.
func (r Runner) Run(ctx context.Context, req Request) error {
	s, known := r.Book.State(req.Job, r.Now())
	all, err := Load(req.File, []string{req.Job})
	if err != nil {
		if known && s.IsFrom(req.File) { // the alarm takes the routes of the last readable file
			return r.record(ctx, s, jobs.Recording{Counts: true, Work: func() error { return err }})
		}
		return err
	}
	j := all[0]
	s, counts, err := r.prepare(s, j, req)
	if err != nil {
		r.tellUnrecorded(ctx, j, err)
		return err
	}
	return r.record(ctx, s, jobs.Recording{
		Counts: counts,
		Work:   func() error { return r.perform(req.withPriority(ctx, j), j, counts) },
		Await:  func() { r.await(ctx, j, req.Wait) },
	})
}

// DryRun returns the job that Run would run. It records and sends nothing.
func (r Runner) DryRun(req Request) (jobs.Job, error) {
	s, _ := r.Book.State(req.Job, r.Now())
	all, err := Load(req.File, []string{req.Job})
	if err != nil {
		return jobs.Job{}, err
	}
	_, counts, err := r.prepare(s, all[0], req)
	if err == nil && !counts {
		r.warn("in another vault than the file's, a real run skips the keep rules")
	}
	return all[0], err
}

// prepare applies the overrides to a job. A run counts only in the job's own vault.
func (r Runner) prepare(s jobs.State, j jobs.Job, req Request) (_ jobs.State, counts bool, _ error) {
	own := SetupOf(r.Home, j).Vault
	isNamed := j.Value("vault") != ""
	req.Override(j)
	if err := CheckName(r.Book, j); err != nil {
		return s, false, err
	}
	s, counts = s.ForRun(SetupOf(r.Home, j), own, isNamed)
	return s, counts, nil
}

func (r Runner) await(ctx context.Context, j jobs.Job, limit time.Duration) {
	if limit <= 0 || r.followDisks(j).mayMount() {
		return
	}
	defer r.ReleaseStore(ctx)                      // while this job waits for its turn, another may have to stop the store
	if p, err := r.awaitedProfile(j); err == nil { // otherwise the backup says why
		r.AwaitVault(ctx, lookup.Lookup{Vault: p.Vault, Bootstrap: p.Bootstrap}, limit)
	}
}

// record does the work as a run of the job, and then all that follows a run.
func (r Runner) record(ctx context.Context, s jobs.State, run jobs.Recording) error {
	defer shell.OutliveOutput()()
	run.Describe = r.Describe
	run.Warn = func(err error) { r.warnOf("job "+s.Name, err) }
	run.Now = r.Now
	run.Tell = r.tellAfterRun
	s, failed := r.Book.Record(ctx, s, run)
	lacksNodes := r.LacksNodes(failed)
	if errors.Is(failed, jobs.ErrRunning) {
		return remedy.Fail(fmt.Errorf("job %s: %w", s.Name, failed), errkind.Busy, remedy.Stepf("wait for it to end; %v shows since when it runs", remedy.Command{"schedule", "list"}))
	}
	if failed == nil && !run.Counts {
		r.say("the backup is saved in another vault, so it does not count as a run of job %s; to move the job there, set vault in %s", s.Name, s.File)
	}
	if lacksNodes && run.Counts {
		run.Warn(r.Book.AllowRetry(s))
	}
	for _, other := range r.Book.Look(s.Now) {
		if other.Name == s.Name || other.Alarm() == "" || ctx.Err() != nil {
			continue
		}
		run.Warn(r.tellAfterRun(ctx, withCurrentRoutes(other, s.File)))
	}
	if !lacksNodes { // the members have just been asked in vain
		run.Warn(r.forwardNews(ctx, s))
	}
	if failed == nil {
		r.Events(Succeeded{s})
	}
	if !lacksNodes { // also after a failure, since the locks need renewing
		r.copyAfterRun(ctx, s)
	}
	r.Events(Ended{s, failed})
	return failed
}
