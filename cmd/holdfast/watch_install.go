package main

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/vault/news"
	"holdfast/vault/poll"
	"holdfast/vault/visit"
)

// watchUnits is how systemd's names of all watches begin: a guardian may watch several vaults.
const watchUnits = "holdfast-watch-"

// watchUnit is what systemd calls the watch over a vault.
func watchUnit(id ident.CID) string { return watchUnits + id.Hex()[:16] }

func watchInstall(a *app) *cobra.Command {
	var f watchFlags
	var user bool
	c := &cobra.Command{
		Use: "install", Short: "install a systemd timer that runs holdfast watch", Args: exactly(0),
		Long: "Writes and starts a systemd service and timer for one vault: system-wide when run as root,\n" +
			"otherwise for this user (loginctl enable-linger keeps it running after logout). It takes the\n" +
			"flags of holdfast watch. Run it again to change the settings; holdfast watch remove uninstalls\n" +
			"it.",
		Example: "  holdfast watch install --mail anna@example.org --smtp mail.example.org:587",
		RunE: func(c *cobra.Command, _ []string) error {
			if err := f.tell.check(); err != nil {
				return err
			}
			if f.every < time.Minute {
				return usagef("--every must be at least a minute")
			}
			w, err := a.watcher(f)
			if err != nil {
				return err
			}
			return a.installWatch(c, w, f, user)
		},
	}
	f.add(c)
	spanFlag(c, &f.every, "every", 15*time.Minute, "time between checks, such as 15m")
	c.Flags().BoolVar(&user, "user", os.Geteuid() != 0, "install for this user instead of system-wide")
	return c
}

func watchRemove(a *app) *cobra.Command {
	var user bool
	c := &cobra.Command{
		Use: "remove", Short: "remove the systemd timer of holdfast watch", Args: exactly(0), Example: "  holdfast watch remove",
		RunE: func(c *cobra.Command, _ []string) error {
			dir, err := unitDir(user)
			if err != nil {
				return err
			}
			unit := watchUnits + "*"
			if a.vaultRef() != "" {
				id, err := a.vaultID()
				if err != nil {
					return err
				}
				unit = watchUnit(id)
			}
			timers, err := filepath.Glob(filepath.Join(dir, unit+".timer"))
			if err != nil {
				return err
			}
			if len(timers) == 0 {
				a.say("there is no %s", filepath.Join(dir, unit+".timer"))
				return nil
			}
			if len(timers) > 1 {
				return usagef("%d vaults are watched; name one with --vault", len(timers))
			}
			if err := removeTimer(c, strings.TrimSuffix(timers[0], ".timer"), user); err != nil {
				return err
			}
			a.say("the watch is removed")
			return nil
		},
	}
	c.Flags().BoolVar(&user, "user", os.Geteuid() != 0, "remove this user's timer instead of the system-wide one")
	return c
}

// vaultID is the vault that --vault names. One that this machine does not know is named by its ID.
func (a *app) vaultID() (ident.CID, error) {
	if id, err := ident.ParseCID(a.vaultRef()); err == nil {
		return id, nil
	}
	where, err := a.lookup(placeFlags{})
	return where.Vault, err
}

// installWatch writes the units and starts the timer.
func (a *app) installWatch(c *cobra.Command, w *watcher, f watchFlags, user bool) error {
	t := timer{
		unit: watchUnit(w.vault), user: user, every: f.every, what: "watch",
		service: "Forward the news of a holdfast vault", timer: "Check a holdfast vault for news regularly",
		args: append([]string{"watch", "--once", "--vault", w.vault.String()}, watchArgs(f)...), env: deliveryEnv(f.tell.command),
	}
	if err := t.install(c); err != nil {
		return err
	}
	a.say("systemd checks the vault every %s; to read the log: journalctl %s-u %s", formatSpan(f.every), userFlag(user), t.unit)
	a.warnLogout(t)
	a.warnInterval(c.Context(), f)
	return nil
}

// warnInterval warns if a reminder can fall between two checks.
func (a *app) warnInterval(ctx context.Context, f watchFlags) {
	window, err := a.reminderWindow(ctx, f.place)
	switch {
	case err != nil:
		a.warn("cannot compare --every with the vault's waiting times: %v; test the watch with holdfast watch --once", err)
	case window > 0 && f.every >= window:
		a.warn("a check every %s can miss a reminder, which is due only in the last %s before a deadline; run this again with --every well below that",
			formatSpan(f.every), formatSpan(window))
	}
}

// reminderWindow asks the vault's members for its terms.
func (a *app) reminderWindow(ctx context.Context, place placeFlags) (time.Duration, error) {
	where, err := a.lookup(place)
	if err != nil {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(ctx, poll.AskLimit)
	defer cancel()
	v, err := visit.Open(ctx, where)
	if err != nil {
		return 0, err
	}
	defer v.Close()
	return news.ReminderWindow(v.Charter().Terms()), nil
}

// deliveryEnv returns the variables of this shell on which a delivery may depend. A timer starts without them.
func deliveryEnv(command string) (env []string) {
	names := []string{"HTTPS_PROXY", "https_proxy", "HTTP_PROXY", "http_proxy", "NO_PROXY", "no_proxy", "SSL_CERT_FILE", "SSL_CERT_DIR"}
	if command != "" {
		names = append(names, "PATH")
	}
	for _, name := range names {
		if value := os.Getenv(name); value != "" {
			env = append(env, name+"="+value)
		}
	}
	return env
}

// watchArgs gives the flags again, as they were typed.
func watchArgs(f watchFlags) (args []string) {
	for _, one := range []struct{ flag, value string }{
		{"--network", f.place.network}, {"--exec", fromHere(f.tell.command)}, {"--webhook", f.tell.webhook}, {"--smtp", f.tell.server},
		{"--mail-from", f.tell.from}, {"--smtp-user", f.tell.user}, {"--smtp-password-file", absolute(f.tell.password)},
	} {
		if one.value != "" {
			args = append(args, one.flag, one.value)
		}
	}
	for _, at := range f.place.bootstrap {
		plain := typed.Plain(at)
		if plain == "" {
			continue
		}
		if !strings.HasPrefix(plain, "/ip") && !strings.HasPrefix(plain, "/dns") {
			at = absolute(at)
		}
		args = append(args, "--bootstrap", at)
	}
	for _, who := range f.tell.to {
		args = append(args, "--mail", who)
	}
	return args
}
