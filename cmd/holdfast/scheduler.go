package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/internal/atomicfile"
	"holdfast/vault/jobs"
)

// scheduler is a system's way to start a timer at the times of its schedule. Both install and remove can be repeated.
type scheduler struct {
	files           func(timer) ([]timerFile, error)
	install, remove func(*cobra.Command, timer) error
	scoped          bool // a user's timers are apart from the system's
}

type timerFile struct{ path, text string }

func schedulers() map[string]scheduler {
	return map[string]scheduler{
		"systemd": {timer.units, installUnits, removeUnits, true},
		"cron":    {cronFiles, installCron, removeCron, false},
		"launchd": {launchdFiles, installLaunchd, removeLaunchd, true},
		"windows": {taskFiles, installTask, removeTask, false},
	}
}

func systemScheduler() string {
	switch {
	case runtime.GOOS == "windows":
		return "windows"
	case runtime.GOOS == "darwin":
		return "launchd"
	case absent("/run/systemd/system"):
		return "cron"
	}
	return "systemd"
}

func writeTimerFiles(files []timerFile) error {
	for _, f := range files {
		if err := os.MkdirAll(filepath.Dir(f.path), 0o755); err != nil {
			return err
		}
		if err := atomicfile.WriteFile(f.path, []byte(f.text), 0o600); err != nil {
			return err
		}
	}
	return nil
}

// ownTimerFile is where a scheduler without a place of its own has a timer's script or log. It needs findJobs.
func ownTimerFile(t timer, extension string) string {
	return filepath.Join(os.Getenv(envHome), t.unit+extension)
}

// systemTool runs a program and returns its standard output. The error has its messages, in English.
func systemTool(c *cobra.Command, input string, args ...string) (string, error) {
	cmd := exec.CommandContext(c.Context(), args[0], args[1:]...)
	var said strings.Builder
	cmd.Stdin, cmd.Stderr, cmd.Env = strings.NewReader(input), &said, append(os.Environ(), "LC_ALL=C")
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w", strings.Join(args, " "), errors.Join(err, errors.New(said.String())))
	}
	return string(out), nil
}

func installUnits(c *cobra.Command, t timer) error {
	if err := t.write(); err != nil {
		return err
	}
	return t.enable(c)
}

func removeUnits(c *cobra.Command, t timer) error {
	dir, err := unitDir(t.user)
	if unit := filepath.Join(dir, t.unit); err == nil && !absent(unit+".timer") {
		return removeTimer(c, unit, t.user)
	}
	return err
}

// onCalendar writes a schedule as systemd reads it.
func onCalendar(s jobs.Schedule) string {
	var days []string
	for _, d := range s.Weekdays {
		days = append(days, time.Weekday(d).String()[:3])
	}
	return strings.TrimSpace(fmt.Sprintf("%s *-*-%s %s:%s:00", strings.Join(days, ","),
		timeField("%02d", s.Days, 31), timeField("%02d", s.Hours, 24), timeField("%02d", s.Minutes, 60)))
}

// timeField lists some of all possible values; none and all are a star.
func timeField(format string, values []int, all int) string {
	if len(values) == 0 || len(values) == all {
		return "*"
	}
	var texts []string
	for _, v := range values {
		texts = append(texts, fmt.Sprintf(format, v))
	}
	return strings.Join(texts, ",")
}
