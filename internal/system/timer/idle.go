package timer

import (
	"context"
	"io/fs"
	"os"
	"slices"
	"strings"
)

// CronIsOff reports whether cron is known not to run.
func CronIsOff(ctx context.Context) bool {
	return lacksCron(os.DirFS("/proc")) && call(ctx, "systemctl", "is-active", "--quiet", "cron.target") != nil // systemd-cron has no process
}

// lacksCron reports whether a list of processes in the form of /proc has no cron. It reports false where other users'
// processes are hidden.
func lacksCron(proc fs.FS) bool {
	if _, err := fs.ReadFile(proc, "1/comm"); err != nil {
		return false
	}
	files, _ := fs.Glob(proc, "[0-9]*/comm") // the pattern is valid
	return !slices.ContainsFunc(files, func(file string) bool {
		name, _ := fs.ReadFile(proc, file) // the process may have ended
		return slices.Contains([]string{"cron", "crond", "fcron", "dcron", "cronie", "mcron", "bcron-sched"}, strings.TrimSpace(string(name)))
	})
}
