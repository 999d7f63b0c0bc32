package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/vault/jobs"
	"holdfast/vault/local"
)

// timer starts this program at an interval or, if it has one, on a schedule.
type timer struct {
	unit           string
	user           bool
	hooks          bool // it runs a job, which needs other services and time to end
	every          time.Duration
	at             jobs.Schedule
	what           string // the job, for a hint
	service, timer string // descriptions of the units
	args, env      []string
}

// install writes the units and starts the timer. Without systemd the hint has a line for cron.
func (t timer) install(c *cobra.Command) error {
	t, err := t.resolved()
	if err == nil {
		err = t.write()
	}
	if err != nil {
		return err
	}
	if err := t.enable(c); err != nil {
		return withHint(err, exitFailed, t.cronHint())
	}
	return nil
}

// resolved adds this program and its folders.
func (t timer) resolved() (timer, error) {
	program, err := os.Executable()
	if err != nil {
		return t, err
	}
	h, err := home()
	t.args, t.env = append([]string{lastingPath(program, os.Args[0])}, t.args...), append(watchEnv(h), t.env...)
	return t, err
}

// lastingPath prefers the link by which the program was started. An upgrade may remove the folder behind
// it, which would stop both a timer and the check that reports missed runs.
func lastingPath(program, started string) string {
	link, err := exec.LookPath(started)
	if err != nil {
		return program
	}
	own, noProgram := os.Stat(program)
	if found, err := os.Stat(link); err != nil || noProgram != nil || !os.SameFile(own, found) {
		return program
	}
	return absolute(link)
}

func (t timer) enable(c *cobra.Command) error {
	if err := systemctl(c, t.user, "daemon-reload"); err != nil {
		return err
	}
	return systemctl(c, t.user, "enable", "--now", t.unit+".timer")
}

// warnLogout says what a user's timer needs to run unattended.
func (a *app) warnLogout(t timer) {
	if t.user {
		a.warn("the %s stops when you log out, unless lingering is on; to turn it on: loginctl enable-linger", t.what)
	}
}

func (t timer) write() error {
	files, err := t.units()
	if err != nil {
		return err
	}
	return writeTimerFiles(files)
}

func (t timer) units() ([]timerFile, error) {
	after, stop := "network-online.target", ""
	if t.hooks {
		after += " " + servicesTarget(t.user)
		// By default systemd signals a running hook too, and kills everything after 90 seconds.
		stop = fmt.Sprintf("KillMode=mixed\nTimeoutStopSec=%d\n", int(jobs.StopLimit.Seconds()))
	}
	service := "[Unit]\nDescription=" + t.service + "\nWants=network-online.target\nAfter=" + after + "\n\n" +
		"[Service]\nType=oneshot\nEnvironment=" + unitWords(t.env) + "\nExecStart=" + unitLine(t.args) + "\n" + stop
	when := fmt.Sprintf("OnActiveSec=1s\nOnUnitInactiveSec=%ds", int(t.every.Seconds()))
	if !t.at.IsZero() {
		when = "OnCalendar=" + onCalendar(t.at) + "\nPersistent=true"
	}
	timer := fmt.Sprintf("[Unit]\nDescription=%s\n\n[Timer]\n%s\n\n[Install]\nWantedBy=timers.target\n", t.timer, when)
	dir, err := unitDir(t.user)
	return []timerFile{{filepath.Join(dir, t.unit+".service"), service}, {filepath.Join(dir, t.unit+".timer"), timer}}, err
}

// servicesTarget is reached once databases and container engines have started, and left before they stop.
// A run that is made up for at boot needs the first, an after hook at shutdown the second.
func servicesTarget(user bool) string {
	if user {
		return "default.target"
	}
	return "multi-user.target"
}

// loginMask stands for a proxy's user and password in a hint, which may end in a log.
const loginMask = "USER:PASSWORD"

func (t timer) cronHint() string {
	env, fill := slices.Clone(t.env), ""
	for i, v := range env {
		if env[i] = withoutLogin(v); env[i] != v {
			fill = ", with the proxy's login in place of " + loginMask
		}
	}
	return "the " + t.what + " is not running; without systemd, add this line with crontab -e" + fill + ": " +
		cronLine(t.every, slices.Concat([]string{"env"}, env, t.args))
}

// withoutLogin masks the login in a proxy variable. The value need not be a valid URL.
func withoutLogin(variable string) string {
	name, value, _ := strings.Cut(variable, "=")
	at := strings.LastIndexByte(value, '@')
	if at < 0 || !strings.HasSuffix(strings.ToLower(name), "_proxy") {
		return variable
	}
	scheme, _, found := strings.Cut(value[:at], "://")
	if !found || strings.Contains(scheme, ":") {
		return name + "=" + loginMask + value[at:]
	}
	return name + "=" + scheme + "://" + loginMask + value[at:]
}

// removeTimer ends a timer, given the path of its units without extension. The units go also if
// systemd does not answer.
func removeTimer(c *cobra.Command, unit string, user bool) error {
	err := errors.Join(systemctl(c, user, "disable", "--now", filepath.Base(unit)+".timer"), os.Remove(unit+".timer"), os.Remove(unit+".service"))
	if err = errors.Join(err, systemctl(c, user, "daemon-reload")); err != nil {
		return withHint(err, exitFailed, "without systemd, remove the line with crontab -e")
	}
	return nil
}

// cronLine has cron run a command, at least once an hour, and not at the full hour: backups begin
// then, and are faster if they have the machine's index for themselves.
func cronLine(every time.Duration, args []string) string {
	when := "37"
	if minutes := int(every.Minutes()); minutes < 60 {
		when = fmt.Sprintf("%d-59/%d", minutes/2, minutes)
	}
	return when + " * * * * " + cronCommand(args)
}

// cronCommand escapes %, at which cron ends a command.
func cronCommand(args []string) string { return strings.ReplaceAll(shellWords(args), "%", `\%`) }

func shellWords(args []string) string {
	words := make([]string, len(args))
	for i, arg := range args {
		words[i] = quotedForShell(arg)
	}
	return strings.Join(words, " ")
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

// changeOfFolder matches no path with a variable: a change into a restored folder decides what a drill checks.
var changeOfFolder = regexp.MustCompile(`^(cd ('[^']*'|\\'|[^\s;'$])+; )+`)

// withoutFolder returns a command without what fromHere puts before it.
func withoutFolder(command string) string { return changeOfFolder.ReplaceAllString(command, "") }

var anyChangeOfFolder = regexp.MustCompile(`^(cd ('[^']*'|\\'|[^\s;'])+; )+`)

// withoutAnyFolder returns the text by which earlier versions knew a command in a drill log.
func withoutAnyFolder(command string) string { return anyChangeOfFolder.ReplaceAllString(command, "") }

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
