package timer

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"

	"holdfast/internal/system/shell"
)

type cron struct{}

// files returns a script and the lines that start it. A line is limited to 1000 bytes, and cron copies it
// into logs and mails, so arguments and variables are in the script. Cron mails any output, hence -qq.
func (cron) files(t Timer) ([]File, error) {
	script, table := File{Path: t.ownFile(".sh")}, File{Path: "crontab"}
	if strings.ContainsAny(script.Path, "\r\n") {
		return nil, fmt.Errorf("%w: the path of its script has a line break", ErrInexpressible)
	}
	script.Text = exports(t.Env) + "exec " + shell.Words(t.Args...) + " -qq\n"
	for _, at := range t.calendar() {
		table.Text += fmt.Sprintf("%s %s %s %s %s %s # %s\n", field("%d", at.Minutes, 60), field("%d", at.Hours, 24),
			field("%d", at.Days, 31), field("%d", at.Months, 12), field("%d", at.Weekdays, 7), CronCommand("/bin/sh", script.Path), t.Name)
	}
	return []File{script, table}, nil
}

func exports(env []string) (lines string) {
	for _, v := range env {
		lines += "export " + shell.Quote(v) + "\n"
	}
	return lines
}

// CronCommand writes a command for a crontab, where % ends it.
func CronCommand(args ...string) string { return strings.ReplaceAll(shell.Words(args...), "%", `\%`) }

func (cron) install(ctx context.Context, t Timer, files []File) error {
	if _, err := readCrontab(ctx); err != nil { // the script of an earlier timer could not be put back
		return err
	}
	isNew := !exists(files[0].Path)
	if err := write(0o700, files[0]); err != nil {
		return err
	}
	err := replaceLines(ctx, t, files[1].Text)
	if err != nil && isNew {
		return errors.Join(err, removeFiles(files[0].Path))
	}
	return err
}

func (cron) remove(ctx context.Context, t Timer) error {
	if err := replaceLines(ctx, t, ""); err != nil && !errors.Is(err, exec.ErrNotFound) {
		return err
	}
	return removeFiles(t.ownFile(".sh"))
}

func (cron) names(ctx context.Context, t Timer) []string {
	names := namesIn(t.Dir, ".sh")
	table, _ := readCrontab(ctx) // the scripts still show most timers
	for line := range strings.Lines(table) {
		names = append(names, t.nameOfLine(line))
	}
	return names
}

// nameOfLine returns the timer that a line of the crontab belongs to; empty if there is none.
func (t Timer) nameOfLine(line string) string {
	line = strings.TrimSpace(line)
	if t.Former != nil && !strings.HasPrefix(line, "#") && t.Former(line) {
		return t.Name
	}
	_, comment, _ := strings.CutLast(line, " # ")
	return comment
}

// readCrontab does not take a table that cannot be read for an empty one.
func readCrontab(ctx context.Context) (string, error) {
	table, err := tool(ctx, "", "crontab", "-l")
	if err != nil && (strings.Contains(err.Error(), "no crontab for") || strings.Contains(err.Error(), "No such file")) { // the latter is BusyBox's
		return "", nil
	}
	return table, err
}

// replaceLines keeps all lines that are not the timer's.
func replaceLines(ctx context.Context, t Timer, lines string) error {
	old, err := readCrontab(ctx)
	if err != nil {
		return err
	}
	var table strings.Builder
	for line := range strings.Lines(old) {
		if t.nameOfLine(line) != t.Name {
			table.WriteString(strings.TrimSuffix(line, "\n") + "\n")
		}
	}
	if table.WriteString(lines); table.String() != old {
		_, err = tool(ctx, table.String(), "crontab", "-")
	}
	return err
}
