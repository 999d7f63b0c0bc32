package watchcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/fromcopy"
	"holdfast/cmd/holdfast/guarding"
	"holdfast/cmd/holdfast/progress"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/internal/notify"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/system/shell"
	"holdfast/recovery/drill"
	"holdfast/vault/catalog"
	"holdfast/vault/devices"
	"holdfast/vault/drillbook"
	"holdfast/vault/local"
	"holdfast/vault/replica/lookup"
)

// envDrillDir names the folder with the restored files for the command of a drill.
const envDrillDir = "HOLDFAST_DRILL_DIR"

// drillFlags are the flags that drill and drill install share.
type drillFlags struct {
	filter           catalog.Filter
	sample           int
	all              bool
	scratch, command string
	every, limit     time.Duration
	config           configFile
}

func (f *drillFlags) add(a *cli.App, c *cobra.Command) {
	snaps.FilterFlags(c, &f.filter)
	f.config.add(c)
	fl := c.Flags()
	fl.Var(&a.Down, "limit-download", "download limit per second, such as 2MB or 10Mbit; the estimate assumes it too (default: no limit)")
	fl.IntVar(&f.sample, "sample", drillSample, "number of random files to restore, at least one of each source")
	fl.BoolVar(&f.all, "all", false, "restore all files instead of a sample")
	fl.StringVar(&f.scratch, "scratch", "", "write the files into a new folder in this one, and remove it afterwards")
	fl.StringVar(&f.command, "exec", "", "shell command that checks the files in $"+envDrillDir+"; needs --scratch; implies --all unless --sample is given")
	cli.SpanFlag(c.Flags(), &f.limit, "exec-timeout", 6*time.Hour, "the drill fails if the command of --exec runs longer than this")
}

func DrillCommand(a *cli.App) *cobra.Command {
	var f drillFlags
	var guardians bool
	var wait time.Duration
	var shares, bootstrap []string
	var offsite fromcopy.Flags
	c := &cobra.Command{
		Use: "drill", Short: "prove that the backups can be restored, and estimate how long that takes", Args: cli.Exactly(0),
		Long: "Restores random files of the newest snapshot of every source, as a new machine would: with an\n" +
			"empty cache, and each segment from a random k of its n operators. The files are verified and\n" +
			"discarded. With --scratch they are written as by restore --all-hosts, and --exec can check them.\n\n" +
			"A signed report goes into the ledger; it names no file or host. holdfast status and holdfast\n" +
			"watch raise an alarm for a failed drill until this machine passes one that tests as much.\n" +
			"The alarm and its end also go to the [notify] table of holdfast.toml.\n\n" +
			"--as-guardians takes the key from guardians' shares. It stays in memory, and is neither shown\n" +
			"nor saved.",
		Example: "  holdfast drill\n  holdfast drill --path /srv/db --scratch /var/tmp --exec 'check-db \"$" + envDrillDir + "\"/db1/srv/db'\n" +
			"  holdfast drill --as-guardians --share anna.key --share ben.txt\n  holdfast drill install --every 7d",
		RunE: func(c *cobra.Command, _ []string) error {
			plan, err := drillPlan(c, &f, "schedule")
			if err != nil {
				return err
			}
			if guardians != (len(shares) > 0) || !guardians && len(bootstrap) > 0 {
				return exit.Usagef("--as-guardians needs one --share for each guardian, and --share and --bootstrap need --as-guardians")
			}
			if guardians && plan.Every > 0 {
				return exit.Usagef("--as-guardians cannot be scheduled: shares must not stay together on one machine")
			}
			if err := checkCopyDrill(c, offsite); err != nil {
				return err
			}
			if offsite.Address != "" {
				return drillFromCopy(c.Context(), a, plan, offsite, f.config)
			}
			d, err := drillOf(a, plan)
			if guardians && (err == nil || errors.Is(err, local.ErrNoVault)) {
				d.Guardians, err = drillShares(c.Context(), a, d.Profile, shares, bootstrap)
			}
			if err != nil {
				return err
			}
			if mustWait(a, d) {
				return postponeDrill(a, d, f)
			}
			awaitNetwork(c.Context(), a, d, wait)
			return runDrill(c.Context(), a, d, f.config)
		},
	}
	f.add(a, c)
	cli.SpanFlag(c.Flags(), &f.every, "schedule", 0, "for a job that starts hourly: drill only once in this interval, such as 7d, and alarm if that stops")
	c.Flags().Lookup("schedule").DefValue = "" // or help shows 0s
	c.Flags().BoolVar(&guardians, "as-guardians", false, "take the key from guardians' shares, without showing or saving it")
	c.Flags().StringArrayVar(&shares, "share", nil, "a guardian's share or key file; repeat for each guardian; - for standard input")
	c.Flags().StringSliceVar(&bootstrap, "bootstrap", nil, "with --as-guardians: address of a node (multiaddr), or a file with one address per line")
	offsite.Add(c.Flags(), "offsite", "restore from the off-site copy at this `address`, and not from the nodes")
	unattended.WaitFlag(c, &wait)
	c.AddCommand(drillInstall(a), drillRemove(a), drillDismiss(a))
	return c
}

// longestDrillInterval keeps a forgotten unit from scheduling a drill for never.
const longestDrillInterval = 366 * 24 * time.Hour

// drillPlan checks the flags. Interval is the name of the flag that sets f.every.
func drillPlan(c *cobra.Command, f *drillFlags, interval string) (drill.Plan, error) {
	sampled := c.Flags().Changed("sample")
	switch {
	case f.all && sampled:
		return drill.Plan{}, exit.Usagef("--all and --sample exclude each other")
	case f.sample < 1 || f.sample > drill.MaxSample:
		return drill.Plan{}, exit.Usagef("--sample must be from 1 to %d; --all restores every file", drill.MaxSample)
	case f.command != "" && f.scratch == "":
		return drill.Plan{}, exit.Usagef("--exec needs --scratch DIR: a folder with enough free space for the restored files")
	case f.limit <= 0 || f.command == "" && c.Flags().Changed("exec-timeout"):
		return drill.Plan{}, exit.Usagef("--exec-timeout needs --exec, and a time above 0 such as 30m")
	case c.Flags().Changed(interval) && (f.every < time.Hour || f.every > longestDrillInterval):
		return drill.Plan{}, exit.Usagef("--%s must be from 1h to 366d", interval)
	}
	p := drill.Plan{Filter: f.filter, Sample: f.sample, Scratch: f.scratch, Every: f.every}
	if f.all || f.command != "" && !sampled {
		p.Sample = 0
	}
	if f.command != "" {
		p.Check = withoutFolder(f.command) // the same by hand and from the timer
		p.FormerCheck = withoutAnyFolder(f.command)
		p.Command = func(ctx context.Context, dir string) error { return checkRestored(ctx, f.command, dir, f.limit) }
	}
	return p, nil
}

// errExecTimeout says that the command of a drill was killed at its time limit.
var errExecTimeout = errors.New("the command did not end")

// checkRestored runs the command of a drill. It does not start in the restored folder: a relative
// path would then name a program that any device could have put into a snapshot.
func checkRestored(ctx context.Context, command, dir string, limit time.Duration) error {
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("%w within %s", errExecTimeout, prose.FormatSpan(limit)))
	defer cancel()
	c := shell.Command(ctx, command)
	c.Env = append(os.Environ(), envDrillDir+"="+dir)
	ended := notify.Capture(c)
	err := c.Run()
	if err != nil {
		err = fmt.Errorf("--exec: %w", cmp.Or(context.Cause(ctx), err))
	}
	return ended(err)
}

// drillOf prepares a drill of the vault that --vault names. With local.ErrNoVault it lacks only the profile.
func drillOf(a *cli.App, plan drill.Plan) (d drill.Drill, err error) {
	d = drill.Drill{Plan: plan, Options: a.Options().WithDefaults()}
	d.Options.Waits = func() {
		a.Say("another drill of this vault is running; waiting for it, at most %s (--retry-lock)", a.Wait)
	}
	if d.Home, err = cli.Home(); err != nil {
		return d, err
	}
	name, err := d.Home.Find(a.VaultRef())
	if err == nil {
		d.Profile, err = d.Home.Load(name)
		a.SetOwnStore(a.Situation().Alone)
		a.Hints.About(d.Home, name, d.Profile.Vault)
	}
	return d, err
}

// drillShares reads what the guardians bring. The profile may be zero.
func drillShares(ctx context.Context, a *cli.App, p local.Profile, shares, bootstrap []string) (*devices.Recovery, error) {
	r := devices.Recovery{Lookup: lookup.Lookup{Vault: p.Vault, Options: a.Options()}}
	var err error
	if !p.Vault.Defined() && a.VaultRef() != "" {
		if r.Vault, err = access.VaultID(a); err != nil {
			return nil, err
		}
	}
	r.Bootstrap = p.Bootstrap
	return &r, guarding.ReadShares(ctx, a, &r, shares, bootstrap)
}

// drillStatusMessage is printed by drill while it reads files.
type drillStatusMessage struct {
	messages.Status
	FilesRestored int64 `json:"files_restored"` // so far
}

// MessageType implements cli.Message.
func (drillStatusMessage) MessageType() string { return "status" }

func runDrill(ctx context.Context, a *cli.App, d drill.Drill, config configFile) error {
	d.Progress = func(p *drill.Progress) func() {
		bars := progress.Start(ctx, a, []progress.Stage{{Name: "fetch", Done: p.Passed, Total: p.Total.Load}}, func(m messages.Status) cli.Message {
			return drillStatusMessage{m, p.Files.Load()}
		})
		if p.Line.Line != nil { // a copy has none
			bars.Over(p.Line)
		}
		return bars.Close
	}
	out, err := d.Run(ctx)
	switch {
	case errors.Is(err, drill.ErrNotDue):
		a.Record(notDueMessage{})
		a.Say("%v", err)
		return nil
	case out.Result == "":
		return drillRefused(err)
	}
	PrintDrill(a, d.Plan, out)
	tellDrill(ctx, a, config, d.Profile.Vault, out, err)
	return drillError(out, err)
}

// notDueMessage is printed by drill --schedule if the last drill is recent enough, or the store is stopped or unmounted.
type notDueMessage struct{}

func (notDueMessage) MessageType() string { return "drill_not_due" }

// awaitNetwork waits only for a drill that is due: its timer starts every hour.
func awaitNetwork(ctx context.Context, a *cli.App, d drill.Drill, limit time.Duration) {
	if limit <= 0 || len(d.Profile.Identities) == 0 {
		return
	}
	log, err := drillbook.Open(ctx, d.Home, d.Profile, local.Options{})
	if err != nil {
		return // the drill says why
	}
	due := d.Every == 0 || log.Due(d.Kind(d.Profile.Device), d.Every, d.Options.Now())
	if log.Close(); due {
		thisstore.Runner(a).AwaitVault(ctx, lookup.Lookup{Vault: d.Profile.Vault, Bootstrap: d.Profile.Bootstrap}, limit)
	}
}

// drillRefused explains why a drill, or a change of its log, could not begin.
func drillRefused(err error) error {
	switch {
	case errors.Is(err, drillbook.ErrNoRoom):
		return exit.WithRemedy(err, exit.Failed, remedy.Stepf("repeat the failed drills, or end their alarms with %v", remedy.Command{"drill", "dismiss"}))
	case errors.Is(err, local.ErrBusy):
		return exit.WithRemedy(errors.New("another drill of this vault is running on this machine"), exit.Busy, exit.Explain(err).Hint...)
	}
	return err
}
