package jobcmd

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/health/situation"
	"holdfast/internal/system/shell"
	"holdfast/vault/jobs"
)

// This file holds the rule for a disk of the store that a job's hooks mount and unmount.
//
// SPEC: `store stop` in the `after` hook first lets the job apply its keep rules, send its news and update the copies.

// copyAfterFailure is how long the copies may keep the alarm of a failed backup waiting.
const copyAfterFailure = 10 * time.Minute

// unmountWords are parts of the commands that unmount a disk.
func unmountWords() []string { return []string{"umount ", "unmount ", "eject "} }

// storeDisks follows the disks of the store through one run of a job.
type storeDisks struct {
	*cli.App
	job  jobs.Job
	book jobs.Book

	began    time.Time
	absent   []string // the folders that were not there at the start
	atEnd    []string // those that were there when the backup ended
	isKnown  bool     // an earlier run has unmounted one
	asks     bool     // the after hook is known to call store stop
	hasLetGo bool
}

// watchStore returns nil unless the job has hooks, and its vault uses this machine's store.
func watchStore(a *cli.App, book jobs.Book, j jobs.Job) *storeDisks {
	h, noHome := cli.Home()
	hasHooks := j.Value("before")+j.Value("after") != ""
	if noHome != nil || !hasHooks || len(situation.OfProfile(h, j.Value("vault")).Folders) == 0 {
		return nil
	}
	d := &storeDisks{App: a, job: j, book: book, began: a.Clock()}
	d.atEnd, d.absent = thisstore.Look(a)
	s, _ := book.State(j.Name, a.Clock())
	d.isKnown = len(s.Unmounted) > 0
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
	return d.isKnown || isUntried || strings.Contains(d.job.Value("before"), "mount")
}

// namedUnmounts returns the commands of the after hook that unmount a folder above one of the store's.
func (d *storeDisks) namedUnmounts() (matches [][]string) {
	for _, path := range slices.Concat(d.atEnd, d.absent) {
		for ; path != filepath.Dir(path); path = filepath.Dir(path) {
			for _, word := range unmountWords() {
				named := regexp.MustCompile(`(?m)` + word + `([^;&|\n]*[\s'"=])?` + regexp.QuoteMeta(path) + `/?([\s'";&|)]|$)`)
				if named.MatchString(d.job.Value("after")) {
					matches = append(matches, []string{word, path})
				}
			}
		}
	}
	return matches
}

// unmounts returns the commands of the after hook that may take a disk of the store away. Where the disk comes and
// goes, and no command names its folder, any command that unmounts may be meant.
func (d *storeDisks) unmounts() (matches [][]string) {
	matches = d.namedUnmounts()
	comesAndGoes := d.isKnown || len(d.absent) > 0
	if len(matches) > 0 || !comesAndGoes {
		return matches
	}
	for _, word := range unmountWords() {
		if strings.Contains(d.job.Value("after"), word) {
			matches = append(matches, []string{word})
		}
	}
	return matches
}

// prepared returns the job with an after hook that stops the store before it unmounts its disk.
//
// SPEC: The job adds that command by itself, in front of the one that unmounts the disk.
func (d *storeDisks) prepared(j jobs.Job) jobs.Job {
	if d == nil {
		return j
	}
	d.asks = strings.Contains(j.Value("after"), " store stop")
	matches := d.unmounts()
	if d.asks || len(matches) == 0 || d.Program == "" {
		return j
	}
	h, _ := cli.Home() // watchStore has found it
	stop := cli.EnvHome + "=" + shell.Quote(cli.Absolute(h.Dir)) + " " + shell.Words(d.Program, "store", "stop", "--quiet")
	prefix := shell.Intercept(matches, stop)
	d.asks = prefix != ""
	return j.WithAfterPrefix(prefix)
}

// steps adds to a job's work what lets its after hook unmount a disk.
func (d *storeDisks) steps(ctx context.Context, w jobs.Work) jobs.Work {
	if d == nil {
		return w
	}
	w.BeforeAfter = func(e jobs.Ending) {
		isNamed := len(d.namedUnmounts()) > 0
		d.atEnd, _ = thisstore.Look(d.App)
		wasMounted := slices.ContainsFunc(d.absent, func(path string) bool { return slices.Contains(d.atEnd, path) })
		if mayUnmount := isNamed || wasMounted || d.isKnown; mayUnmount && !d.asks {
			d.finish(ctx, e, false) // the hook has yet to start its services
			d.stop(ctx)
		}
	}
	w.OnStop = func(e jobs.Ending) { d.finish(ctx, e, true) }
	return w
}

// finish does what otherwise follows the after hook, and ends the run's use of the store.
func (d *storeDisks) finish(ctx context.Context, e jobs.Ending, mayUpload bool) {
	defer thisstore.Release(ctx)
	d.hasLetGo = true
	e.Keep()
	isUnreached := cli.LacksNodes(e.Failure) || len(d.atEnd) == 0
	if isUnreached || ctx.Err() != nil {
		return
	}
	s, _ := d.book.State(d.job.Name, d.Clock())
	if err := forwardNews(ctx, d.App, d.book, s); err != nil {
		d.Warn("job %s: %v", s.Name, err)
	}
	if !mayUpload {
		return
	}
	if e.Failure != nil {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, copyAfterFailure)
		defer cancel()
	}
	copyAfterRun(ctx, d.App, d.book, d.dueFirst(s))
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

func (d *storeDisks) stop(ctx context.Context) {
	if err := thisstore.Stop(context.WithoutCancel(ctx), d.App); err != nil {
		d.Warn("job %s cannot stop the store before its after hook: %v", d.job.Name, err)
	}
}

// record notes the folders that the after hook has taken away. A failed run ends no earlier note.
func (d *storeDisks) record(failure error) {
	if d == nil {
		return
	}
	_, absent := thisstore.Look(d.App)
	gone := slices.DeleteFunc(absent, func(path string) bool { return !d.hasLetGo || !slices.Contains(d.atEnd, path) })
	if len(gone) == 0 && failure != nil {
		return
	}
	if err := d.book.SetUnmounted(d.job.Name, gone); err != nil {
		d.Warn("job %s: %v", d.job.Name, err)
	}
	if len(gone) > 0 && !d.asks && hasStaleCopy(jobSetup(d.job).Vault, d.began) {
		d.Warn("the off-site copy was not updated, because the after hook of job %s has unmounted the store's disk first", d.job.Name)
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
