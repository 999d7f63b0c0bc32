package jobcmd

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/cmd/holdfast/watchcmd"
	"holdfast/health/situation"
	"holdfast/internal/system/mounts"
	"holdfast/internal/system/shell"
	"holdfast/vault/jobs"
)

// This file holds the rule for a disk of the store that a job's hooks mount and unmount. The only moment at which
// the job's services run and its disk is there lies inside the after hook, so that hook has to wait for the job.
//
// SPEC: When the `after` hook runs `store stop`, or unmounts the store's disk, the job first finishes its work in the store.

// workAfterFailure is how long a drill and the copies may keep the alarm of a failed backup waiting.
const workAfterFailure = 10 * time.Minute

// storeDisks follows the disks of the store through one run of a job.
type storeDisks struct {
	*cli.App
	job  jobs.Job
	book jobs.Book

	began        time.Time
	absent       []string // the folders that were not there at the start
	atEnd        []string // those that were there when the backup ended
	hasUnmounted bool     // in an earlier run
	earlier      jobs.Mounting
	isAnnounced  bool // the after hook has waited for the job
	hasLetGo     bool
}

// watchStore returns nil unless the job has hooks, and its vault uses this machine's store.
func watchStore(a *cli.App, book jobs.Book, j jobs.Job) *storeDisks {
	h, noHome := cli.Home()
	hasHooks := j.Value("before")+j.Value("after") != ""
	if noHome != nil || !hasHooks || len(situation.OfProfile(h, j.Value("vault")).Folders) == 0 {
		return nil
	}
	d := &storeDisks{App: a, job: j, book: book, began: a.Clock(), earlier: book.Mounting(j)}
	d.atEnd, d.absent = thisstore.Look(a)
	s, _ := book.State(j.Name, a.Clock())
	d.hasUnmounted = len(s.Unmounted) > 0
	return d
}

// mayMount reports whether a wait for the store would be in vain before the job's first hook has run.
//
// SPEC: A job whose `before` hook may mount a missing disk does not wait for that disk.
func (d *storeDisks) mayMount() bool {
	if d == nil || len(d.absent) == 0 || d.job.Value("before") == "" {
		return false
	}
	s, _ := d.book.State(d.job.Name, d.Clock())
	file, err := os.Stat(d.job.File)
	isUntried := err == nil && file.ModTime().After(s.Succeeded)
	return d.earlier.Mounts || d.hasUnmounted || isUntried
}

// wasMounted reports whether a folder that was missing at the start is among some.
func (d *storeDisks) wasMounted(present []string) bool {
	return slices.ContainsFunc(d.absent, func(path string) bool { return slices.Contains(present, path) })
}

// diskNames returns all that umount may be given for the store's disks: the folders above its own, and their devices.
func (d *storeDisks) diskNames() (names []string) {
	for _, path := range slices.Concat(d.atEnd, d.absent) {
		if plain, err := filepath.EvalSymlinks(path); err == nil {
			path = plain
		}
		if device := mounts.SourceOf(path); filepath.IsAbs(device) {
			names = append(names, device)
		}
		for ; path != filepath.Dir(path); path = filepath.Dir(path) {
			names = append(names, path)
		}
	}
	return names
}

// prepared returns the job with an after hook that runs store stop before it unmounts a disk of the store.
func (d *storeDisks) prepared(j jobs.Job) jobs.Job {
	if d == nil || d.Program == "" || j.Value("after") == "" {
		return j
	}
	h, _ := cli.Home() // watchStore has found it
	stop := cli.EnvHome + "=" + shell.Quote(cli.Absolute(h.Dir)) + " " + shell.Words(d.Program, "store", "stop", "--quiet")
	j, err := d.book.WrapUnmounting(j, d.diskNames(), stop)
	if err != nil {
		d.Warn("job %s: %v", j.Name, err)
	}
	return j
}

// steps adds to a job's work what lets its after hook unmount a disk.
func (d *storeDisks) steps(ctx context.Context, w jobs.Work) jobs.Work {
	if d == nil {
		return w
	}
	w.BeforeAfter = func(e jobs.Ending) {
		d.atEnd, _ = thisstore.Look(d.App)
		isMounted := d.wasMounted(d.atEnd)
		if isMounted {
			d.prepared(d.job) // its device is known only now
		}
		if comesAndGoes := isMounted || d.hasUnmounted; comesAndGoes && d.earlier.Unmount != jobs.Announced {
			d.letGoEarly(ctx, e)
		}
	}
	w.OnStop = func(e jobs.Ending) { d.finish(ctx, e) }
	return w
}

// letGoEarly is for a hook that may take the disk without waiting. It does nothing slow, since services are still stopped.
func (d *storeDisks) letGoEarly(ctx context.Context, e jobs.Ending) {
	d.hasLetGo = true
	e.Keep()
	if d.earlier.Unmount == jobs.Unannounced && d.isReached(ctx, e) { // otherwise the news should follow the drill
		d.sendNews(ctx)
	}
	if err := thisstore.Stop(context.WithoutCancel(ctx), d.App); err != nil {
		d.Warn("job %s cannot stop the store before its after hook: %v", d.job.Name, err)
	}
}

// finish does what otherwise follows the after hook or needs the disk between runs, and ends the run's use of the store.
func (d *storeDisks) finish(ctx context.Context, e jobs.Ending) {
	defer thisstore.Release(ctx)
	d.hasLetGo = true
	d.isAnnounced = true
	e.Keep()
	if !d.isReached(ctx, e) {
		return
	}
	limited := ctx
	if e.Failure != nil {
		var cancel context.CancelFunc
		limited, cancel = context.WithTimeout(ctx, workAfterFailure)
		defer cancel()
	}
	s, _ := d.book.State(d.job.Name, d.Clock())
	if err := watchcmd.RunWaitingDrill(limited, d.App, d.job.Name, s.Vault); err != nil {
		d.Warn("job %s: %v", s.Name, err)
	}
	d.sendNews(ctx) // after the drill, which would else be called overdue
	copyAfterRun(limited, d.App, d.book, d.dueFirst(s))
}

func (d *storeDisks) isReached(ctx context.Context, e jobs.Ending) bool {
	return !cli.LacksNodes(e.Failure) && len(d.atEnd) > 0 && ctx.Err() == nil
}

func (d *storeDisks) sendNews(ctx context.Context) {
	s, _ := d.book.State(d.job.Name, d.Clock())
	if err := forwardNews(ctx, d.App, d.book, s); err != nil {
		d.Warn("job %s: %v", s.Name, err)
	}
}

// dueFirst returns a job's state with the schedule of the vault's job that is due first, which waits for this one.
func (d *storeDisks) dueFirst(s jobs.State) jobs.State {
	for _, other := range d.book.Look(s.Now) {
		if other.Vault != s.Vault || other.Schedule.IsZero() {
			continue
		}
		if s.Schedule.IsZero() || other.Schedule.Next(s.Now).Before(s.Schedule.Next(s.Now)) {
			s.Schedule = other.Schedule
		}
	}
	return s
}

// record notes what the hooks have done with the folders. A failed run ends no earlier note of one that has gone.
func (d *storeDisks) record(failure error) {
	if d == nil {
		return
	}
	present, absent := thisstore.Look(d.App)
	gone := slices.DeleteFunc(absent, func(path string) bool { return !d.hasLetGo || !slices.Contains(d.atEnd, path) })
	seen := jobs.Mounting{Mounts: d.earlier.Mounts || d.wasMounted(slices.Concat(d.atEnd, present))}
	switch {
	case d.isAnnounced:
		seen.Unmount = jobs.Announced
	case len(gone) > 0:
		seen.Unmount = jobs.Unannounced
		d.warnOfUnfinished()
	}
	err := d.book.SetMounting(d.job, seen)
	if len(gone) > 0 || failure == nil {
		err = errors.Join(err, d.book.SetUnmounted(d.job.Name, gone))
	}
	if err != nil {
		d.Warn("job %s: %v", d.job.Name, err)
	}
}

// warnOfUnfinished names the work for which the after hook has not waited.
func (d *storeDisks) warnOfUnfinished() {
	var missed []string
	vault := jobSetup(d.job).Vault
	if hasStaleCopy(vault, d.began) {
		missed = append(missed, "the off-site copy was not updated")
	}
	if _, waits := d.book.WaitingDrill(vault); waits {
		missed = append(missed, "no drill can run")
	}
	if len(missed) > 0 {
		d.Warn("%s, because the after hook of job %s has unmounted the store's disk first", strings.Join(missed, " and "), d.job.Name)
		d.Warn("in that hook, start your services first, and put this line before the unmounting: holdfast store stop")
	}
}

// explain adds the likely cause to the failure of an after hook that unmounts something.
func (d *storeDisks) explain(err error) error {
	after, hasFailed := errors.AsType[jobs.AfterError](err)
	if d == nil || !hasFailed || !strings.Contains(hookOutput(after), "busy") {
		return err
	}
	step := "if it unmounts the store's disk, put this line before that: holdfast store stop"
	if d.hasLetGo {
		step = "a disk cannot be unmounted while a gateway, the page or another program uses the store"
	}
	return cli.MoreHint{Err: err, Text: step}
}
