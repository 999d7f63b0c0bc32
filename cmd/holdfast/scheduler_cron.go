package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"

	"github.com/spf13/cobra"
)

// cronFiles returns a script and the line that starts it. A line is limited to 1000 bytes, and cron
// copies it into logs and mails, so the environment is in the script. Cron mails any output, hence -qq.
func cronFiles(t timer) ([]timerFile, error) {
	script := timerFile{path: ownTimerFile(t, ".sh")}
	for _, v := range t.env {
		script.text += "export " + quotedForShell(v) + "\n"
	}
	script.text += "exec " + shellWords(t.args) + " -qq\n"
	line := fmt.Sprintf("%s %s %s * %s %s # %s\n", timeField("%d", t.at.Minutes, 60), timeField("%d", t.at.Hours, 24),
		timeField("%d", t.at.Days, 31), timeField("%d", t.at.Weekdays, 7), cronCommand([]string{"/bin/sh", script.path}), t.unit)
	return []timerFile{script, {"crontab", line}}, nil
}

func installCron(c *cobra.Command, t timer) error {
	files, err := cronFiles(t)
	if err == nil {
		err = writeTimerFiles(files[:1])
	}
	if err != nil {
		return err
	}
	return replaceCronLine(c, t.unit, files[1].text)
}

func removeCron(c *cobra.Command, t timer) error {
	if err := replaceCronLine(c, t.unit, ""); err != nil && !errors.Is(err, exec.ErrNotFound) {
		return err
	}
	return os.RemoveAll(ownTimerFile(t, ".sh"))
}

// replaceCronLine keeps all other lines. A table that cannot be read is not taken for an empty one.
func replaceCronLine(c *cobra.Command, unit, line string) error {
	old, err := systemTool(c, "", "crontab", "-l")
	if err != nil && !strings.Contains(err.Error(), "no crontab for") && !strings.Contains(err.Error(), "No such file") { // the latter is BusyBox's
		return err
	}
	var table strings.Builder
	for l := range strings.Lines(old) {
		if !strings.HasSuffix(strings.TrimSpace(l), " # "+unit) {
			table.WriteString(strings.TrimSuffix(l, "\n") + "\n")
		}
	}
	_, err = systemTool(c, table.String()+line, "crontab", "-")
	return err
}
