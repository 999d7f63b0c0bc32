package watchcmd

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/system/timer"
	"holdfast/internal/unitkind"
	"holdfast/ledger"
	"holdfast/recovery/drill"
	"holdfast/vault/drillbook"
	"holdfast/vault/jobs"
)

// drillTick is how often the timer asks whether a drill is due. A weekly timer would begin again at
// every boot, and could not repeat a drill that failed.
const drillTick = time.Hour

// The defaults of a drill: how many files, and how often.
const (
	drillSample = 50
	drillWeek   = 7 * 24 * time.Hour
)

func drillTimer(d drill.Drill, user bool) (timer.Timer, error) {
	t, err := unattended.Named(unitkind.Drill.Name(d.Profile.Vault.Hex()[:16]), user)
	t.Former = unattended.AddedByHand(t.Dir, "drill --quiet --vault", func(args []string) bool {
		return len(args) > 1 && slices.Equal(args[:2], []string{d.Profile.Name, "--schedule"})
	})
	return t, err
}

func drillInstall(a *cli.App) *cobra.Command {
	var f drillFlags
	var with unattended.Flags
	c := &cobra.Command{
		Use: "install", Short: "install a timer that runs holdfast drill", Args: cli.Exactly(0),
		Long: "Enters the schedule into the ledger, then writes and starts a timer in systemd, cron, launchd or\n" +
			"Windows: system-wide when run as root, otherwise for this user. The first drill starts within the\n" +
			"hour, under systemd at once. From then on holdfast status and holdfast watch, on any machine, raise\n" +
			"an alarm when a drill is 12 hours late. Run it again to change the settings; holdfast drill remove\n" +
			"ends the schedule.",
		Example: "  holdfast drill install\n  holdfast drill install --every 30d --all",
		RunE: func(c *cobra.Command, _ []string) error {
			plan, err := drillPlan(c, &f, "every")
			if err != nil {
				return err
			}
			for _, path := range f.filter.Paths {
				if !strings.HasPrefix(path, "/") && !filepath.IsAbs(path) {
					return exit.BadValuef("path", "%q must begin with a slash: the timer runs in another folder", path)
				}
			}
			if err := with.Choose(c.Context()); err != nil {
				return err
			}
			d, err := drillOf(a, plan)
			if err != nil {
				return err
			}
			if err = installDrill(c.Context(), a, d, f, with); err == nil && !with.Dry {
				testDrillRoutes(c.Context(), a, d, f.config)
			}
			return err
		},
	}
	f.add(a, c)
	cli.SpanFlag(c.Flags(), &f.every, "every", drillWeek, "time between drills, such as 7d")
	with.Add(c.Flags(), unattended.Schedulers)
	return c
}

// drillInstallMessage is printed by drill install.
type drillInstallMessage struct {
	Unit    string  `json:"unit"`
	Every   float64 `json:"every_seconds"` // the time between two drills
	Entered bool    `json:"entered"`       // the schedule is in the ledger
}

func (drillInstallMessage) MessageType() string { return "drill_install" }

func installDrill(ctx context.Context, a *cli.App, d drill.Drill, f drillFlags, with unattended.Flags) error {
	if len(d.Profile.Identities) == 0 {
		return snaps.ErrMayNotRead()
	}
	t, err := drillTimer(d, with.User)
	if err != nil {
		return err
	}
	t.Every = drillTick
	t.Args, t.Env = append(drillArgs(a, d, f), unattended.WaitArgs(min(with.Wait, drillTick/2))...), unattended.ShellEnv(true)
	unattended.WarnUnkept(a, f.command)
	if with.Dry {
		return printDry(a, with, t)
	}
	if err := with.Check(t); err != nil {
		return err
	}
	entered, err := changeDrills(ctx, a, d, func(log *drillbook.Log, now time.Time) error {
		return log.Schedule(d.Kind(d.Profile.Device), d.Every, now)
	})
	if err != nil {
		return err
	}
	if err := with.Replace(ctx, t); err != nil {
		a.Warn("the schedule stays, and raises an alarm unless a drill runs within %s; %v ends it",
			prose.FormatSpan(drillbook.Grace), remedy.Command{"drill", "remove"})
		return err
	}
	a.Record(drillInstallMessage{t.Name, d.Every.Seconds(), entered})
	a.Say("%s runs a drill every %s; %s", string(with.Scheduler), prose.FormatSpan(d.Every), with.Scheduler.Log(t))
	with.WarnLogout(ctx, a, "timer")
	return nil
}

func testDrillRoutes(ctx context.Context, a *cli.App, d drill.Drill, config configFile) {
	routes := unattended.RoutesOf(config.setup(a))
	if len(routes) == 0 {
		a.Say("next: a [notify] table in %s, or %v, to be told of failures", jobs.FileName, remedy.Command{"watch", "install"})
	}
	unattended.TestInstalled(ctx, a, routes, unattended.TestMessage(d.Profile.Vault.String(), ""), a.Sprintf("%v", remedy.Command{"watch", "test"}))
}

// EnsureDrill installs a weekly drill of the vault that --vault names, unless it has a timer for drills.
// Config is the file with [notify]; empty for the default. It sends no test message.
func EnsureDrill(ctx context.Context, a *cli.App, config string, with unattended.Flags) (added bool, _ error) {
	f := drillFlags{sample: drillSample, every: drillWeek, config: configFile(config)}
	d, err := drillOf(a, drill.Plan{Sample: f.sample, Every: f.every})
	if err != nil {
		return false, err
	}
	t, err := drillTimer(d, with.User)
	if err != nil || unattended.IsInstalled(ctx, t) {
		return false, err
	}
	return true, installDrill(ctx, a, d, f, with)
}

// drillArgs gives the flags again, for a command that starts in another folder.
func drillArgs(a *cli.App, d drill.Drill, f drillFlags) []string {
	args := []string{"drill", "--quiet", "--vault", d.Profile.Name, "--schedule", d.Every.String(), "--all"}
	if d.Sample > 0 {
		args[len(args)-1] = "--sample=" + strconv.Itoa(d.Sample)
	}
	add := func(flag string, values ...string) {
		for _, v := range values {
			if v != "" {
				args = append(args, flag, v)
			}
		}
	}
	add("--config", f.config.named())
	add("--device", f.filter.Devices...)
	add("--host", f.filter.Hosts...)
	add("--path", f.filter.Paths...)
	add("--tag", f.filter.Tags...)
	add("--scratch", cli.Absolute(f.scratch))
	add("--exec", fromHere(f.command))
	if f.command != "" {
		add("--exec-timeout", f.limit.String())
	}
	if a.Down > 0 {
		add("--limit-download", strconv.FormatInt(int64(a.Down), 10)+"B")
	}
	return args
}

func drillRemove(a *cli.App) *cobra.Command {
	var user bool
	c := &cobra.Command{
		Use: "remove", Short: "end this machine's scheduled drills, and remove their timer", Args: cli.Exactly(0), Example: "  holdfast drill remove",
		RunE: func(c *cobra.Command, _ []string) error {
			d, err := drillOf(a, drill.Plan{})
			if err != nil {
				return err
			}
			t, err := drillTimer(d, user)
			if err != nil {
				return err
			}
			stays := unattended.Remove(c.Context(), t) // the timer goes first: it would enter its schedule again
			stays = errors.Join(stays, jobs.OpenBook(d.Home.Dir).DropDrill(d.Profile.Vault.String()))
			return errors.Join(countDrills(c.Context(), a, d, "drill_remove", "schedule", "ended", (*drillbook.Log).Unschedule), stays)
		},
	}
	unattended.UserFlag(c, &user)
	return c
}

func drillDismiss(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use: "dismiss", Short: "end the alarms of this machine's failed drills, without repeating them", Args: cli.Exactly(0),
		Long: "Use it for a drill that cannot pass any more, such as one of a source that was deleted. The\n" +
			"ledger then says that the drill was " + string(ledger.DrillDismissed) + ", not that it passed.",
		Example: "  holdfast drill dismiss",
		RunE: func(c *cobra.Command, _ []string) error {
			d, err := drillOf(a, drill.Plan{})
			if err != nil {
				return err
			}
			return countDrills(c.Context(), a, d, "drill_dismiss", "failed drill", "dismissed", (*drillbook.Log).Dismiss)
		},
	}
}

// drillCountMessage is printed by drill remove as "drill_remove", and by drill dismiss as "drill_dismiss".
type drillCountMessage struct {
	kind    string
	Count   int  `json:"count"`   // of the schedules that were ended, or the drills that were dismissed
	Entered bool `json:"entered"` // the change is in the ledger
}

func (m drillCountMessage) MessageType() string { return m.kind }

// countDrills changes some of this device's drills, and says how many.
func countDrills(ctx context.Context, a *cli.App, d drill.Drill, messageType, noun, verb string, change func(*drillbook.Log) (int, error)) error {
	var n int
	entered, err := changeDrills(ctx, a, d, func(log *drillbook.Log, _ time.Time) (err error) {
		n, err = change(log)
		return err
	})
	if err != nil {
		return err
	}
	a.Reportf(drillCountMessage{messageType, n, entered}, "%s of this machine %s\n", prose.Plural(n, noun), verb)
	return nil
}

// changeDrills changes this device's log, and reports whether the change is in the ledger.
func changeDrills(ctx context.Context, a *cli.App, d drill.Drill, change func(*drillbook.Log, time.Time) error) (entered bool, err error) {
	log, err := drillbook.Open(ctx, d.Home, d.Profile, d.Options)
	if err != nil {
		return false, drillRefused(err)
	}
	defer log.Close()
	err = d.Update(ctx, log, func(now time.Time) error { return change(log, now) })
	if errors.Is(err, drill.ErrNotEntered) {
		a.Warn("the change is not in the vault: %v", err)
		return false, nil
	}
	return err == nil, drillRefused(err)
}
