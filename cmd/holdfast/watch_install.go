package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/internal/atomicfile"
	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/vault/local"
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
			return a.removeWatch(c, strings.TrimSuffix(timers[0], ".timer"), user)
		},
	}
	c.Flags().BoolVar(&user, "user", os.Geteuid() != 0, "remove this user's timer instead of the system-wide one")
	return c
}

// removeWatch ends a watch. The units go also if systemd does not answer.
func (a *app) removeWatch(c *cobra.Command, unit string, user bool) error {
	err := errors.Join(systemctl(c, user, "disable", "--now", filepath.Base(unit)+".timer"), os.Remove(unit+".timer"), os.Remove(unit+".service"))
	if err = errors.Join(err, systemctl(c, user, "daemon-reload")); err != nil {
		return withHint(err, exitFailed, "without systemd, remove the line with crontab -e")
	}
	a.say("the watch is removed")
	return nil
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
	dir, err := unitDir(user)
	if err != nil {
		return err
	}
	program, err := os.Executable()
	if err != nil {
		return err
	}
	h, err := home()
	if err != nil {
		return err
	}
	args := append([]string{program, "watch", "--once", "--vault", w.vault.String()}, watchArgs(f)...)
	env := append(watchEnv(h), deliveryEnv(f.tell)...)
	service := "[Unit]\nDescription=Forward the news of a holdfast vault\nWants=network-online.target\nAfter=network-online.target\n\n" +
		"[Service]\nType=oneshot\nEnvironment=" + unitWords(env) + "\nExecStart=" + unitLine(args) + "\n"
	timer := fmt.Sprintf("[Unit]\nDescription=Check a holdfast vault for news regularly\n\n[Timer]\nOnActiveSec=1s\nOnUnitInactiveSec=%ds\n\n[Install]\nWantedBy=timers.target\n", int(f.every.Seconds()))
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	unit := watchUnit(w.vault)
	for name, text := range map[string]string{".service": service, ".timer": timer} {
		if err := atomicfile.WriteFile(filepath.Join(dir, unit+name), []byte(text), 0o600); err != nil {
			return err
		}
	}
	err = systemctl(c, user, "daemon-reload")
	if err == nil {
		err = systemctl(c, user, "enable", "--now", unit+".timer")
	}
	if err != nil {
		return withHint(err, exitFailed, "the watch is not running; without systemd, add this line with crontab -e: "+
			cronLine(f.every, slices.Concat([]string{"env"}, env, args)))
	}
	a.say("systemd checks the vault every %s; to read the log: journalctl %s-u %s", formatSpan(f.every), userFlag(user), unit)
	return nil
}

// cronLine has cron run a command, at least once an hour, and not at the full hour: backups begin
// then, and are faster if they have the machine's index for themselves.
func cronLine(every time.Duration, args []string) string {
	when := "37"
	if minutes := int(every.Minutes()); minutes < 60 {
		when = fmt.Sprintf("%d-59/%d", minutes/2, minutes)
	}
	words := make([]string, len(args))
	for i, arg := range args {
		words[i] = quotedForShell(arg)
	}
	return when + " * * * * " + strings.ReplaceAll(strings.Join(words, " "), "%", `\%`) // cron ends a command at a bare %
}

func quotedForShell(arg string) string {
	if !strings.ContainsFunc(arg, func(r rune) bool { return !strings.ContainsRune(plainInShell, r) }) {
		return arg
	}
	return "'" + strings.ReplaceAll(arg, "'", `'\''`) + "'"
}

const plainInShell = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_=./:@,+"

// watchEnv names this machine's home and cache for a command that runs in another directory.
func watchEnv(h local.Home) []string {
	return []string{envHome + "=" + absolute(h.Dir), envCache + "=" + absolute(h.Cache)}
}

// deliveryEnv returns the variables of this shell on which a delivery may depend. A timer starts without them.
func deliveryEnv(t tellers) (env []string) {
	names := []string{"HTTPS_PROXY", "https_proxy", "HTTP_PROXY", "http_proxy", "NO_PROXY", "no_proxy", "SSL_CERT_FILE", "SSL_CERT_DIR"}
	if t.command != "" {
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

// fromHere makes a shell command change to the current directory first, if it names a file relative to it.
func fromHere(command string) string {
	for word := range strings.FieldsSeq(command) {
		word = strings.Trim(word, `"';`)
		if info, err := os.Stat(word); err == nil && info.Mode().IsRegular() && !filepath.IsAbs(word) {
			return "cd " + quotedForShell(absolute(".")) + "; " + command
		}
	}
	return command
}

func absolute(path string) string {
	if whole, err := filepath.Abs(path); err == nil && path != "" {
		return whole
	}
	return path
}

// unitDir is where systemd looks for units: the machine's, or the user's.
func unitDir(user bool) (string, error) {
	if !user {
		return "/etc/systemd/system", nil
	}
	dir, err := os.UserConfigDir()
	return filepath.Join(dir, "systemd", "user"), err
}

func userFlag(user bool) string {
	if user {
		return "--user "
	}
	return ""
}

func systemctl(c *cobra.Command, user bool, args ...string) error {
	if user {
		args = append([]string{"--user"}, args...)
	}
	out, err := exec.CommandContext(c.Context(), "systemctl", args...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("systemctl %s: %w: %s", strings.Join(args, " "), err, strings.TrimSpace(string(out)))
	}
	return nil
}

// unitLine writes a command as systemd reads it: nothing in it is expanded.
func unitLine(args []string) string { return strings.ReplaceAll(unitWords(args), "$", "$$") }

func unitWords(texts []string) string {
	words := make([]string, len(texts))
	for i, text := range texts {
		words[i] = unitWord(text)
	}
	return strings.Join(words, " ")
}

func unitWord(text string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, "%", "%%", "\n", `\n`, "\t", `\t`).Replace(text) + `"`
}
