package watchcmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/system/timer"
	"holdfast/internal/typed"
	"holdfast/internal/unitkind"
	"holdfast/p2p/poll"
	"holdfast/vault/jobs"
	"holdfast/vault/news"
	"holdfast/vault/visit"
)

func watchUnit(id ident.CID) string { return unitkind.Watch.Name(id.Hex()[:16]) }

func watchTimer(name string, user bool) (timer.Timer, error) {
	t, err := unattended.Named(name, user)
	t.Former = unattended.AddedByHand(t.Dir, "watch --once --vault", func(args []string) bool {
		id, err := ident.ParseCID(cmp.Or(args...))
		return err == nil && watchUnit(id) == name
	})
	return t, err
}

func watchInstall(a *cli.App) *cobra.Command {
	var f WatchFlags
	var with unattended.Flags
	c := &cobra.Command{
		Use: "install", Short: "install a timer that runs holdfast watch", Args: cli.Exactly(0),
		Long: "Writes and starts a timer for each vault, in systemd, cron, launchd or Windows: system-wide when\n" +
			"run as root, otherwise for this user. It takes the flags of holdfast watch, and sends a test\n" +
			"message on each route. Run it again to change the settings; holdfast watch remove uninstalls it.",
		Example: "  holdfast watch install --mail anna@example.org --smtp mail.example.org:587",
		RunE: func(c *cobra.Command, _ []string) error {
			if err := cmp.Or(checkRouteFlags(f.Tell), with.Choose(c.Context())); err != nil {
				return err
			}
			if f.every < time.Minute {
				return exit.Usagef("--every must be at least a minute")
			}
			return access.EachVault(a, f.Place, func(string) error {
				w, err := newWatcher(a, f)
				if err != nil {
					return err
				}
				return installWatch(c.Context(), a, w, f, with)
			})
		},
	}
	f.add(c)
	cli.SpanFlag(c.Flags(), &f.every, "every", 15*time.Minute, "time between checks, such as 15m")
	with.Add(c.Flags(), unattended.Schedulers)
	return c
}

func installWatch(ctx context.Context, a *cli.App, w *watcher, f WatchFlags, with unattended.Flags) error {
	t, err := watchTimer(watchUnit(w.vault), with.User)
	if err != nil {
		return err
	}
	f.every = with.Scheduler.Interval(f.every)
	wait := min(with.Wait, f.every/2) // cron would start the next check beside a waiting one
	t.Every = f.every
	t.Args = slices.Concat([]string{"watch", "--once", "--vault", w.vault.String()}, WatchArgs(f), unattended.WaitArgs(wait))
	t.Env = unattended.ShellEnv(f.Tell.Exec != "" || !f.Tell.HasRoute()) // [notify] may name a command
	if with.Dry {
		return printDry(a, with, t)
	}
	if err := with.Check(t); err != nil {
		return err
	}
	routes, test := f.testRoutes(a), unattended.TestMessage(w.vault.String(), "")
	testFirst := f.Tell.HasRoute() && unattended.IsInstalled(ctx, t) // a mistyped route must not replace one that works
	if unattended.WarnUnkept(a, f.Tell.Exec); testFirst {
		if err := unattended.SendTest(ctx, a, routes, test); err != nil {
			return exit.WithRemedy(fmt.Errorf("the test message failed, so the earlier watch stays: %w", err), exit.Failed,
				remedy.Stepf("correct the route and run the same command again; to install it anyway, first run %v", remedy.Command{"watch", "remove"}))
		}
	}
	if err := with.Replace(ctx, t); err != nil {
		return err
	}
	a.Say("%s checks the vault every %s; %s", string(with.Scheduler), prose.FormatSpan(f.every), with.Scheduler.Log(t))
	with.WarnLogout(ctx, a, "watch")
	warnInterval(ctx, a, f)
	if len(routes) == 0 {
		a.Warn("the watch has no route, so it only writes to its log; give --mail, --webhook or --exec, or write a [notify] table in %s", jobs.FileName)
	}
	if !testFirst {
		unattended.TestInstalled(ctx, a, routes, test, "run the same command again")
	}
	return nil
}

func printDry(a *cli.App, with unattended.Flags, t timer.Timer) error {
	err := with.Print(a, t)
	if err == nil {
		unattended.SayDry(a)
	}
	return err
}

func watchRemove(a *cli.App) *cobra.Command {
	var user bool
	c := &cobra.Command{
		Use: "remove", Short: "remove the timer of holdfast watch", Args: cli.Exactly(0), Example: "  holdfast watch remove",
		RunE: func(c *cobra.Command, _ []string) error { return removeWatch(c.Context(), a, user) },
	}
	unattended.UserFlag(c, &user)
	return c
}

func removeWatch(ctx context.Context, a *cli.App, user bool) error {
	prefix := unitkind.Watch.Name("")
	if a.VaultRef() != "" {
		id, err := access.VaultID(a)
		if err != nil {
			return err
		}
		prefix = watchUnit(id)
	}
	found, err := unattended.Find(ctx, prefix, user)
	if err != nil {
		return err
	}
	names := map[string]bool{}
	for _, t := range found {
		names[t.Name] = true
	}
	if len(names) == 0 {
		a.Say("there is no timer %s*", prefix)
		return nil
	}
	if len(names) > 1 {
		return exit.Usagef("%d vaults are watched; name one with --vault", len(names))
	}
	t, err := watchTimer(found[0].Name, user)
	if err := cmp.Or(err, unattended.Remove(ctx, t)); err != nil {
		return err
	}
	a.Say("the watch is removed")
	return nil
}

// warnInterval warns if a reminder can fall between two checks.
func warnInterval(ctx context.Context, a *cli.App, f WatchFlags) {
	window, err := reminderWindow(ctx, a, f.Place)
	switch {
	case err != nil:
		a.Warn("cannot compare --every with the vault's waiting times: %v; test the watch with %v", err, remedy.Command{"watch", "--once"})
	case window > 0 && f.every >= window:
		a.Warn("a check every %s can miss a reminder, which is due only in the last %s before a deadline; run this again with --every well below that",
			prose.FormatSpan(f.every), prose.FormatSpan(window))
	}
}

// reminderWindow asks the vault's members for its terms.
func reminderWindow(ctx context.Context, a *cli.App, place access.PlaceFlags) (time.Duration, error) {
	where, err := access.Lookup(a, place)
	if err != nil {
		return 0, err
	}
	ctx, cancel := pace.Within(ctx, poll.AskLimit)
	defer cancel()
	v, err := visit.Open(ctx, where)
	if err != nil {
		return 0, err
	}
	defer v.Close()
	return news.ReminderWindow(v.Charter().Terms()), nil
}

// WatchArgs gives the flags again, as they were typed.
func WatchArgs(f WatchFlags) (args []string) {
	if f.Place.Network != "" {
		args = append(args, "--network", f.Place.Network)
	}
	f.Tell.Exec = fromHere(f.Tell.Exec)
	args = append(args, unattended.RouteArgs(f.Tell)...)
	for _, at := range f.Place.Bootstrap {
		plain := typed.Plain(at)
		if plain == "" {
			continue
		}
		if !strings.HasPrefix(plain, "/ip") && !strings.HasPrefix(plain, "/dns") {
			at = cli.Absolute(at)
		}
		args = append(args, "--bootstrap", at)
	}
	if !f.Tell.HasRoute() {
		args = append(args, f.config.args()...)
	}
	return args
}
