package jobrun

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"holdfast/app/diagnosis"
	"holdfast/health/situation"
	"holdfast/internal/remedy"
	"holdfast/internal/system/shell"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
)

// This file holds what a job does before a hook unmounts a disk, and how it knows that the disk is the store's.

// workAfterFailure is how long a drill and the copies may keep the alarm of a failed backup waiting.
const workAfterFailure = 10 * time.Minute

// jobDisks is the jobs.Disks of one run.
type jobDisks struct {
	Runner
	job     jobs.Job
	earlier jobs.State // the job's records at the start

	usesStore bool     // the job has hooks, and its vault is in this machine's store
	absent    []string // the store's folders that were not there at the start
	present   []string // those that were there at the last look before a hook
	hasFreed  bool     // the run has stopped the store, or has tried to
}

func (r Runner) followDisks(j jobs.Job) *jobDisks {
	d := &jobDisks{Runner: r, job: j}
	d.earlier, _ = r.Book.State(j.Name, r.Now())
	hasHooks := j.Prepares() || j.CleansUp()
	d.usesStore = hasHooks && len(situation.OfProfile(r.Home, j.Value("vault")).Folders) > 0
	d.present, d.absent = d.look()
	return d
}

func (d *jobDisks) look() (present, absent []string) {
	if !d.usesStore {
		return nil, nil
	}
	return Look(d.Store)
}

// isUntried reports whether the job's file has changed since its last success.
func (d *jobDisks) isUntried() bool {
	file, err := os.Stat(d.job.File)
	return err == nil && file.ModTime().After(d.earlier.Succeeded)
}

// mayMount reports whether a wait for the store would be in vain before the job's hooks have run.
//
// SPEC: A job whose hook may mount a missing disk does not wait for that disk.
func (d *jobDisks) mayMount() bool {
	if len(d.absent) == 0 || !d.job.Prepares() {
		return false
	}
	return d.job.Text(jobs.Mount) != "" || len(d.earlier.Unmounted) > 0 || d.isUntried()
}

// storeComesAndGoes reports whether this run has mounted a disk of the store, or an earlier one has unmounted one.
func (d *jobDisks) storeComesAndGoes() bool {
	hasMounted := slices.ContainsFunc(d.absent, func(path string) bool { return slices.Contains(d.present, path) })
	hasUnmounted := d.usesStore && len(d.earlier.Unmounted) > 0
	return hasMounted || hasUnmounted
}

// finisher returns jobs.Work.Finisher for a job that may have to free a disk.
func (d *jobDisks) finisher() string {
	file, err := filepath.Abs(d.job.File)
	if err != nil {
		file = d.job.File
	}
	mayFree := d.job.Text(jobs.Unmount) != "" || len(d.earlier.Unmounted) > 0
	if !mayFree || d.Program == "" {
		return ""
	}
	return local.EnvHome + "=" + shell.Quote(d.Home.Dir) + " " +
		shell.Words(d.Program, "run", "--config", file, "--finish", "--", d.job.Name)
}

// GoInAfter implements jobs.Disks. If it is false, the run still ends its own use of the store, for a hook that stops it.
//
// SPEC: If `before` has mounted the store's disk and the job has no `unmount`, the job finishes its work there, and stops the store, before `after`.
func (d *jobDisks) GoInAfter(ctx context.Context) bool {
	d.present, _ = d.look()
	if d.storeComesAndGoes() {
		return true
	}
	d.ReleaseStore(ctx)
	return false
}

// LetGo implements jobs.Disks.
func (d *jobDisks) LetGo(ctx context.Context, failure error) {
	d.present, _ = d.look()
	hasNoStore := d.usesStore && len(d.present) == 0
	if !hasNoStore && !d.LacksNodes(failure) {
		d.finishWork(ctx, failure)
	}
	// A stopped store pauses its checks, so it runs on once a success has shown that the disk is another.
	d.free(ctx, d.storeComesAndGoes() || d.isUntried() || d.earlier.Error != "")
}

// freeAfterKill precedes a hook that a killed run has left undone.
func (d *jobDisks) freeAfterKill(ctx context.Context, next jobs.Hook) {
	goesInAfter := d.job.Text(jobs.Unmount) == "" && d.storeComesAndGoes()
	if next == jobs.Unmount || goesInAfter {
		d.free(ctx, true)
	}
}

// free interrupts the off-site runs, which may use any disk, and stops the store if that is wanted.
func (d *jobDisks) free(ctx context.Context, withStore bool) {
	ctx = context.WithoutCancel(ctx)
	stopsStore := withStore && len(d.present) > 0
	if stopsStore {
		d.hasFreed = true
		d.ReleaseStore(ctx)
	}
	err := d.StopCopies(ctx)
	if err == nil && stopsStore {
		err = d.Store.Stop(ctx)
	}
	d.warnOf("job "+d.job.Name+" cannot let go of its disks", err)
}

// finishWork does what otherwise follows the run, or needs the store between runs.
func (d *jobDisks) finishWork(ctx context.Context, failure error) {
	if ctx.Err() != nil {
		return
	}
	limited := ctx
	if failure != nil {
		var cancel context.CancelFunc
		limited, cancel = context.WithTimeout(ctx, workAfterFailure)
		defer cancel()
	}
	s, _ := d.Book.State(d.job.Name, d.Now())
	d.warnOf("job "+s.Name, d.runWaitingDrill(limited, d.job.Name, s.Vault))
	d.warnOf("job "+s.Name, d.forwardNews(ctx, s)) // after the drill, which would else be called overdue
	d.copyAfterRun(limited, d.dueFirst(s))
}

// dueFirst returns a job's state with the schedule of the vault's job that is due first, which waits for this one.
func (d *jobDisks) dueFirst(s jobs.State) jobs.State {
	for _, other := range d.Book.Look(s.Now) {
		if other.Vault != s.Vault || other.Schedule.IsZero() {
			continue
		}
		if s.Schedule.IsZero() || other.Schedule.Next(s.Now).Before(s.Schedule.Next(s.Now)) {
			s.Schedule = other.Schedule
		}
	}
	return s
}

// gone returns the store's folders that a hook has taken away. Unless the store was stopped for that, it is a fault.
func (d *jobDisks) gone() []string {
	if len(d.present) == 0 {
		return nil
	}
	isStopped := d.Store.Rests()
	if !d.hasFreed && !isStopped {
		return nil
	}
	_, absent := d.look()
	return slices.DeleteFunc(absent, func(path string) bool { return !slices.Contains(d.present, path) })
}

// record notes the folders that have gone. A failed run ends no earlier note of one.
func (d *jobDisks) record(failure error) {
	gone := d.gone()
	if len(gone) == 0 && failure != nil {
		return
	}
	d.warnOf("job "+d.job.Name, d.Book.SetUnmounted(d.job.Name, gone))
}

// explain adds the likely cause to the failure of a hook that unmounts something.
func (d *jobDisks) explain(err error) error {
	if !d.usesStore || !strings.Contains(HookOutput(err), "busy") {
		return err
	}
	switch failed, _ := errors.AsType[jobs.HookError](err); {
	case failed.Name != jobs.After && failed.Name != jobs.Unmount:
		return err
	case d.hasFreed:
		return diagnosis.MoreHint{Err: err, Step: remedy.Stepf("a disk cannot be unmounted while a gateway, the web UI or another program uses the store")}
	case failed.Name == jobs.After:
		return diagnosis.MoreHint{Err: err, Step: remedy.Stepf("if it unmounts the store's disk, %s", moveToUnmount(d.job))}
	}
	return err
}

func moveToUnmount(j jobs.Job) string {
	return "move the unmounting from after to the key unmount in " + j.File
}
