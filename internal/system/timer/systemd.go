package timer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"holdfast/internal/system/linkguard"
)

type systemd struct{}

// timersTarget starts the timers that are enabled.
const timersTarget = "timers.target"

// scoped returns the command line of one of systemd's tools.
func scoped(user bool, program string, args ...string) []string {
	if user {
		return slices.Concat([]string{program, "--user"}, args)
	}
	return append([]string{program}, args...)
}

func systemctl(ctx context.Context, t Timer, args ...string) error {
	return call(ctx, scoped(t.User, "systemctl", args...)...)
}

// systemdRuns also finds a systemd that has not booted this machine, such as a user's in a container.
func systemdRuns(ctx context.Context, user bool) bool {
	if exists(bootedFolder) {
		return true
	}
	args := scoped(user, "systemctl", "show-environment")
	said, err := exec.CommandContext(ctx, args[0], args[1:]...).CombinedOutput()
	return err == nil && !strings.Contains(string(said), "Running in chroot")
}

func unitDir(user bool) (string, error) {
	if !user {
		return "/etc/systemd/system", nil
	}
	dir, err := os.UserConfigDir()
	return filepath.Join(dir, "systemd", "user"), err
}

func (systemd) files(t Timer) ([]File, error) {
	after, stop := "network-online.target", ""
	if t.StopLimit > 0 {
		after += " " + servicesTarget(t.User)
		// By default systemd signals a running hook too, and kills everything after 90 seconds.
		stop = fmt.Sprintf("KillMode=mixed\nTimeoutStopSec=%d\n", int(t.StopLimit.Seconds()))
	}
	if t.Cleanup != nil {
		stop += "ExecStopPost=" + unitLine(t.Cleanup) + "\n"
	}
	dir, err := unitDir(t.User)
	unit := filepath.Join(dir, t.Name)
	env, logins := unitEnvironment(unit+".service", t.Env)
	service := "[Unit]\nDescription=" + t.What + "\nWants=network-online.target\nAfter=" + after + "\n\n" +
		"[Service]\nType=oneshot\n" + env + "ExecStart=" + unitLine(t.Args) + "\n" + stop
	when := fmt.Sprintf("OnActiveSec=1s\nOnUnitInactiveSec=%ds", int(t.Every.Seconds()))
	if t.At != nil {
		when = "OnCalendar=" + strings.Join(onCalendar(t.At), "\nOnCalendar=") + "\nPersistent=true"
	}
	timer := fmt.Sprintf("[Unit]\nDescription=%s\n\n[Timer]\n%s\n\n[Install]\nWantedBy=timers.target\n", t.When, when)
	return append([]File{{unit + ".service", service}, {unit + ".timer", timer}}, logins...), err
}

// servicesTarget is reached once databases and container engines have started, and left before they stop.
// A run that is made up for at boot needs the first, an after hook at shutdown the second.
func servicesTarget(user bool) string {
	if user {
		return "default.target"
	}
	return "multi-user.target"
}

func onCalendar(c Calendar) (lines []string) {
	for _, t := range c.apart() {
		var days []string
		for _, d := range t.Weekdays {
			days = append(days, time.Weekday(d).String()[:3])
		}
		lines = append(lines, strings.TrimSpace(fmt.Sprintf("%s *-%s-%s %s:%s:00", strings.Join(days, ","),
			field("%02d", t.Months, 12), field("%02d", t.Days, 31), field("%02d", t.Hours, 24), field("%02d", t.Minutes, 60))))
	}
	return lines
}

// install makes systemd forget the last start of a timer whose times are new. It would count from that start,
// take a time that has passed since for a missed one, and run the command at once. It remembers the start
// in a file, and in memory for as long as the timer is loaded; only one that is disabled is unloaded.
func (systemd) install(ctx context.Context, t Timer, files []File) (err error) {
	if staysWithoutManager(ctx, t.User) {
		return installOnDisk(ctx, t, files)
	}
	unit, isNew := t.Name+".timer", !exists(files[1].Path)
	active := !isNew && systemctl(ctx, t, "is-active", "--quiet", unit) == nil
	anew := t.At != nil && !(active && files[1].isWritten())
	defer func() {
		if err != nil && isNew {
			err = errors.Join(err, removeFiles(files[0].Path, files[1].Path, files[0].Path+loginsExtension))
		} else if err != nil && active && anew { // a failed change must not end the backups
			forgetLastStart(context.WithoutCancel(ctx), t)
			err = errors.Join(err, systemctl(context.WithoutCancel(ctx), t, "enable", "--now", unit))
		}
	}()
	if anew && !isNew {
		if err := systemctl(ctx, t, "disable", "--now", unit); err != nil && active {
			return err
		}
	}
	if err := writeUnits(files); err != nil {
		return err
	}
	if err := systemctl(ctx, t, "daemon-reload"); err != nil {
		return err
	}
	if anew {
		forgetLastStart(ctx, t)
	}
	return systemctl(ctx, t, "enable", "--now", unit)
}

// installOnDisk installs a user's timer for a systemd that starts later.
func installOnDisk(ctx context.Context, t Timer, files []File) error {
	if !files[1].isWritten() {
		forgetLastStart(ctx, t)
	}
	if err := writeUnits(files); err != nil {
		return err
	}
	return enableOnDisk(files[1].Path, timersTarget)
}

// forgetLastStart needs a stopped timer. Before version 243 systemd has no command for it, only the file.
func forgetLastStart(ctx context.Context, t Timer) {
	_ = systemctl(ctx, t, "clean", "--what=state", t.Name+".timer")
	data := "/var/lib"
	if t.User {
		home, _ := os.UserHomeDir() // without it there is no such file
		data = cmp.Or(os.Getenv("XDG_DATA_HOME"), filepath.Join(home, ".local", "share"))
	}
	_ = linkguard.Remove(filepath.Join(data, "systemd", "timers", "stamp-"+t.Name+".timer")) // clean has usually done that
}

// remove removes the units also if systemd does not answer.
func (systemd) remove(ctx context.Context, t Timer) error {
	dir, err := unitDir(t.User)
	unit := filepath.Join(dir, t.Name)
	if err != nil || !exists(unit+".timer") {
		return err
	}
	own := []string{unit + ".timer", unit + ".service", unit + ".service" + loginsExtension}
	if !systemdRuns(ctx, t.User) || lacksManager(ctx, t.User) {
		forgetLastStart(ctx, t)
		return removeFiles(append(own, wantsLink(unit+".timer", timersTarget))...)
	}
	err = systemctl(ctx, t, "disable", "--now", t.Name+".timer")
	forgetLastStart(ctx, t)
	return errors.Join(err, removeFiles(own...), systemctl(ctx, t, "daemon-reload"))
}

func (systemd) names(_ context.Context, t Timer) []string {
	dir, err := unitDir(t.User)
	if err != nil {
		return nil
	}
	return namesIn(dir, ".timer")
}

// unitLine writes a command as systemd reads it: nothing in it is expanded.
func unitLine(args []string) string { return strings.ReplaceAll(unitWords(args), "$", "$$") }

func unitWords(texts []string) string {
	escape := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "%", "%%", "\n", `\n`, "\r", `\r`, "\t", `\t`)
	words := make([]string, len(texts))
	for i, text := range texts {
		words[i] = `"` + escape.Replace(text) + `"`
	}
	return strings.Join(words, " ")
}
