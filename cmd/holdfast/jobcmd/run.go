package jobcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/announce"
	"holdfast/cmd/holdfast/backupcmd"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/releasecmd"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/health"
	"holdfast/internal/notify"
	"holdfast/internal/remedy"
	"holdfast/internal/system/priority"
	"holdfast/internal/system/shell"
	"holdfast/internal/typed"
	"holdfast/vault/deletion/forget"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
	"holdfast/vault/replica/lookup"
)

func RunCommand(a *cli.App) *cobra.Command {
	var dry, finish bool
	var wait time.Duration
	c := &cobra.Command{
		Use: "run [JOB]", Short: "run a job of holdfast.toml", Args: cli.Between(0, 1),
		Long: "Runs the job's before hook, its backup, its after hook and, if these succeeded, its keep rules.\n" +
			"Its mount hook comes first of all. Its unmount hook comes last, when the job has let go of its disks.\n" +
			"A failure is sent to the job's notify routes, and shows in holdfast status until a run succeeds.\n" +
			"The vault's requests to delete and other news are sent after the run, and its off-site copies follow.\n" +
			"A file's only job needs no name. holdfast config --help describes the file.\n\n" +
			"The exit code is that of backup or forget; 1 for a hook or the timeout, 11 if the job is\n" +
			"already running, 65 for a mistake in the file, and 64 if no job is named and none can be chosen.",
		Example: "  holdfast run shop\n  holdfast run shop --dry-run",
		RunE: func(c *cobra.Command, args []string) error {
			a.Silent = a.Twice
			if finish && dry {
				return exit.Usagef("--finish and --dry-run exclude each other")
			}
			f, name, err := chooseJob(c, args)
			if err != nil {
				if isReal := !dry && !finish; isReal && f.Config != "" {
					tellUnchosen(c.Context(), a, f, err)
				}
				return err
			}
			if finish {
				return finishJob(c.Context(), a, f.Book, f.Config, name)
			}
			return runNamedJob(c.Context(), a, f, name, runOptions{dry: dry, wait: wait, overrides: overridesOf(a, c)})
		},
	}
	c.Flags().BoolVarP(&dry, "dry-run", "n", false, "show what would be backed up and deleted; run no hook and no dump")
	c.Flags().CountVarP(&a.Verbose, "verbose", "v", "with --dry-run, list each path that would be taken or left out")
	c.Flags().Bool("allow-empty", false, "accept an empty dump, and folders that held files and are now empty, in this run")
	c.Flags().BoolVar(&finish, "finish", false, "only run the hooks after and unmount, and only if the last run was killed before them; timers do this")
	unattended.WaitFlag(c, &wait)
	unattended.ConfigFlag(c.PersistentFlags(), new(string))
	a.LineFlags(c)
	return c
}

// chooseJob returns the name that was typed, or else that of the file's only job.
// A missing name that the file cannot supply is a usage error, whatever the cause.
func chooseJob(c *cobra.Command, args []string) (f unattended.JobFiles, name string, err error) {
	f, err = FindJobs(c)
	if len(args) > 0 {
		return f, args[0], err
	}
	if err == nil {
		name, err = onlyJob(f.Config)
	}
	if err != nil {
		return f, "", exit.WithRemedy(err, exit.Usage, exit.Explain(err).Hint...)
	}
	return f, name, nil
}

func onlyJob(file string) (string, error) {
	all, err := LoadJobs(file, nil)
	if err != nil {
		return "", err
	}
	var names []string
	for _, j := range all {
		names = append(names, j.Name)
	}
	switch len(names) {
	case 0:
		return "", exit.WithRemedy(fmt.Errorf("%s has no job", file), exit.Usage, remedy.Stepf("make one with %v", remedy.Command{"setup", "PATH"}))
	case 1:
		return names[0], nil
	}
	return "", exit.WithRemedy(fmt.Errorf("there are several jobs: %s", strings.Join(names, ", ")), exit.Usage, remedy.Stepf("name one of them: %v", remedy.Command{"run", names[0]}))
}

// runOptions are the flags of run.
type runOptions struct {
	dry       bool
	wait      time.Duration     // for the network
	overrides map[string]string // see overridesOf
}

// withPriority lowers the priority of a scheduled run. Timers are known by their wait for the network.
// A dump keeps the normal priority, since it holds its database for as long as it is read.
func (o runOptions) withPriority(ctx context.Context, j jobs.Job) context.Context {
	if o.wait <= 0 || j.Value("command") != "" {
		return ctx
	}
	return priority.WithLow(ctx)
}

// Run runs a job of a file in the app's vault, as holdfast run does.
func Run(ctx context.Context, a *cli.App, file, name string) error {
	f, err := unattended.FindJobs(file)
	if err != nil {
		return err
	}
	err = runNamedJob(ctx, a, f, name, runOptions{overrides: map[string]string{"vault": a.Vault}})
	return a.Advised(ctx, "run", err)
}

func runNamedJob(ctx context.Context, a *cli.App, f unattended.JobFiles, name string, o runOptions) error {
	s, known := f.Book.State(name, a.Clock())
	all, err := LoadJobs(f.Config, []string{name})
	if err != nil {
		if known && s.IsFrom(f.Config) && !o.dry { // the alarm takes the routes of the last readable file
			return recordRun(ctx, a, f.Book, s, jobs.Recording{Counts: true, Work: func() error { return err }})
		}
		return err
	}
	j := all[0]
	own, named := jobSetup(j).Vault, j.Value("vault") != ""
	override(a, j, o.overrides)
	if err := checkName(f.Book, j); err != nil {
		if !o.dry {
			tellUnrecorded(ctx, a, j, err)
		}
		return err
	}
	s, counts := s.ForRun(jobSetup(j), own, named)
	if o.dry && !counts {
		a.Warn("in another vault than the file's, a real run skips the keep rules")
	}
	if o.dry {
		return previewJob(ctx, a, j)
	}
	return recordRun(ctx, a, f.Book, s, jobs.Recording{
		Counts: counts, Work: func() error { return runJob(o.withPriority(ctx, j), a, f.Book, j, counts) },
		Await: func() {
			if o.wait <= 0 || followDisks(a, f.Book, j).mayMount() {
				return
			}
			defer thisstore.Release(ctx)                 // while this job waits for its turn, another may have to stop the store
			if p, err := awaitedProfile(j); err == nil { // otherwise the backup says why
				unattended.AwaitVault(ctx, a, lookup.Lookup{Vault: p.Vault, Bootstrap: p.Bootstrap}, o.wait)
			}
		},
	})
}

func hintAfterFailed(job string) remedy.Remedy {
	return remedy.Stepf("the after hook failed; start what the job has stopped, then: %v", remedy.Command{"run", job})
}

// checkName refuses a job whose name belongs to a job of another file.
func checkName(book jobs.Book, j jobs.Job) error {
	if err := book.CheckName(j); err != nil {
		return exit.WithRemedy(fmt.Errorf("job %s: %w", j.Name, err), exit.Config, remedy.Stepf("rename one of them"), remedy.Command{"schedule", "remove", j.Name}.Step().When("if the job has moved"))
	}
	return nil
}

func jobProfile(j jobs.Job) (p local.Profile, err error) {
	h, err := cli.Home()
	if err != nil {
		return p, err
	}
	name, err := h.Find(j.Value("vault"))
	if err != nil {
		return p, err
	}
	return h.Load(name)
}

func jobSetup(j jobs.Job) jobs.Setup {
	s := jobs.Setup{File: j.File, Notify: j.Notify()}
	if p, err := jobProfile(j); err == nil { // otherwise the backup says why
		s.Vault = p.Vault.String()
	}
	return s
}

// runMessage is printed by run at its end.
type runMessage struct {
	announce.JobMessage
	Code int `json:"code"` // the exit code
}

func (runMessage) MessageType() string { return "job" }

// recordRun does the work as a run of the job, and sends its alarm and those of the other jobs.
func recordRun(ctx context.Context, a *cli.App, book jobs.Book, s jobs.State, r jobs.Recording) error {
	defer shell.OutliveOutput()()
	r.Describe, r.Warn = describeFailure(a), func(err error) { a.Warn("job %s: %v", s.Name, err) }
	r.Now, r.DiskAdvice = a.Clock, findDiskAdvice(a)
	r.ExitName = func(err error) string { return exit.Explain(err).Exit.Name }
	r.Tell = func(ctx context.Context, s jobs.State) error {
		if health.OnlyEmptied(s) {
			_ = forwardNews(ctx, a, book, s) // a route that misses the loss gets the job's alarm
		}
		return tellJob(ctx, book, s)
	}
	s, failed := book.Record(ctx, s, r)
	code, lacksNodes := 0, a.Diagnosis().LacksNodes(failed)
	switch {
	case errors.Is(failed, jobs.ErrRunning):
		return exit.WithRemedy(fmt.Errorf("job %s: %w", s.Name, failed), exit.Busy, remedy.Stepf("wait for it to end; %v shows since when it runs", remedy.Command{"schedule", "list"}))
	case failed != nil:
		code = exit.Explain(failed).Exit.Code
	case !r.Counts:
		a.Say("the backup is saved in another vault, so it does not count as a run of job %s; to move the job there, set vault in %s", s.Name, s.File)
	}
	if lacksNodes && r.Counts {
		if err := book.AllowRetry(s); err != nil {
			r.Warn(err)
		}
	}
	for _, other := range book.Look(s.Now) {
		if other.Name == s.Name || other.Alarm() == "" || ctx.Err() != nil {
			continue
		}
		if err := r.Tell(ctx, withCurrentRoutes(other, s.File)); err != nil {
			r.Warn(err)
		}
	}
	if !lacksNodes { // the members have just been asked in vain
		if err := forwardNews(ctx, a, book, s); err != nil {
			r.Warn(err)
		}
	}
	if !a.JSON && failed == nil && len(a.Caption) == 0 {
		a.Say("%s", health.JobText(s))
	}
	if !lacksNodes { // also after a failure, since the locks need renewing
		copyAfterRun(ctx, a, book, s)
	}
	if a.JSON {
		a.Emit(runMessage{announce.JobMessageOf(s), code})
	}
	return failed
}

// keepTurn fails only if the vault stays busy. What else may go wrong, the backup meets too and explains.
func keepTurn(ctx context.Context, a *cli.App, j jobs.Job) (release func(), _ error) {
	h, noHome := cli.Home()
	name, noVault := h.Find(j.Value("vault"))
	wait, noWait := typed.ParseDuration(j.Value("retry-lock"), typed.Minutes)
	if errors.Join(noHome, noVault, noWait) != nil {
		return func() {}, nil
	}
	release, err := h.KeepTurn(ctx, name, local.Options{Wait: wait, Waits: func() {
		a.Say("another holdfast process is writing to this vault; waiting for it before any hook runs, at most %s (retry-lock)", wait)
	}})
	if err != nil && !errors.Is(err, local.ErrBusy) && ctx.Err() == nil {
		return func() {}, nil
	}
	return release, err
}

func runJob(ctx context.Context, a *cli.App, book jobs.Book, j jobs.Job, ownVault bool) error {
	if ctx.Err() != nil { // while it waited for the network
		return exit.InterruptedError{Err: ctx.Err()}
	}
	release, err := followMove(ctx, a, j)
	if err != nil {
		return explainRun(ctx, a, j, err)
	}
	isMoving := release != nil
	if isMoving {
		defer release()
	}
	if ownVault {
		pingJob(ctx, a, j, "notify.ping-start")
	}
	a.Forward = forwardFor(a, j)
	a.Stranded = func(ids []string) {
		if err := book.SetStranded(j.Name, ids); err != nil {
			a.Warn("job %s: %v", j.Name, err)
		}
	}
	if ownVault && !j.Keeps() {
		a.Stranded(nil)
	}
	copies := watchDisks(a, j)
	defer copies.warnOfMissed()
	if j.Prepares() { // it may leave a program running
		a.ShareTerminal()
	}
	disks := followDisks(a, book, j)
	err = book.Perform(ctx, j, jobs.Work{
		Turn: func(ctx context.Context) (func(), error) { return keepTurn(ctx, a, j) },
		Backup: func(ctx context.Context) error {
			defer copies.release(ctx)
			return backupcmd.ForJob(ctx, a, j, false)
		},
		Forget: func(ctx context.Context) error {
			if isMoving { // the history is not there yet
				return nil
			}
			if len(disks.gone()) > 0 {
				a.Warn("the keep rules of job %s wait for its next run, because its after hook has unmounted the store's disk", j.Name)
				return nil
			}
			return applyRules(ctx, a, j, ownVault)
		},
		Disks: disks, Finisher: disks.finisher(),
	})
	disks.record(err)
	if err != nil {
		return disks.explain(explainRun(ctx, a, j, err))
	}
	if ownVault {
		pingJob(ctx, a, j, "notify.ping-success")
	}
	return nil
}

func applyRules(ctx context.Context, a *cli.App, j jobs.Job, ownVault bool) error {
	if !ownVault { // an archive may hold copies with the job's tag
		a.Warn("the keep rules of job %s are skipped in another vault", j.Name)
		return nil
	}
	rules, err := readRules(a, j)
	if err != nil {
		return err
	}
	return rules.Apply(ctx, "keep rules of job "+j.Name)
}

// explainRun gives the failure of a job's work its exit code and its hint.
func explainRun(ctx context.Context, a *cli.App, j jobs.Job, err error) error {
	switch {
	case ctx.Err() != nil, errors.Is(err, jobs.ErrSignal):
		if errors.Is(err, jobs.ErrHook) {
			a.Warn("%v", err)
		}
		if errors.As(err, new(jobs.AfterError)) {
			err = exit.WithRemedy(err, exit.Failed, hintAfterFailed(j.Name))
		}
		return exit.InterruptedError{Err: err}
	case errors.Is(err, jobs.ErrTimeout), errors.Is(err, jobs.ErrHook):
		return forJob(j, exit.WithHint(err, exit.Failed, ""))
	case j.Keeps() && !errors.As(err, new(jobs.UnreadError)) && slices.Contains([]exit.Kind{exit.Unread, exit.Below}, exit.Explain(err).Exit):
		const skipped = health.KeepRulesSkipped
		err = notify.WithCause(err, strings.TrimPrefix(notify.Cause(err)+"; "+skipped, "; "))
	case exit.Explain(err).Exit == exit.Usage:
		return misconfigured(j, err)
	}
	return forJob(j, err)
}

func readRules(a *cli.App, j jobs.Job) (*releasecmd.JobRules, error) {
	p, err := jobProfile(j)
	if err != nil {
		return nil, err
	}
	return releasecmd.ReadJobRules(a, j, p)
}

func previewRules(ctx context.Context, a *cli.App, j jobs.Job) (forget.Choice, error) {
	a.Quiet = true // forget would advise --apply
	rules, err := readRules(a, j)
	if err != nil {
		return forget.Choice{}, err
	}
	return rules.Preview(ctx)
}

func previewJob(ctx context.Context, a *cli.App, j jobs.Job) (err error) {
	if command := j.Values("command"); len(command) > 0 {
		a.Say("would store the output of %s as %s", command[0], j.Value("stdin-name"))
		err = backupcmd.CheckJob(ctx, a, j)
	} else {
		err = backupcmd.ForJob(ctx, a, j, true)
	}
	if err != nil || !j.Keeps() {
		return err
	}
	_, err = previewRules(ctx, a, j)
	return err
}
