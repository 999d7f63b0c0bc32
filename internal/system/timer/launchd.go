package timer

import (
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"html"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"holdfast/internal/system/linkguard"
)

type launchd struct{}

// mostLaunchdEntries limits the size of a property list, which names each combination of the fields.
const mostLaunchdEntries = 2000

const launchdTimes = "<key>StartCalendarInterval</key>"

// launchdPlace returns a timer's file and launchd's domain for it.
func launchdPlace(t Timer) (path, domain string, err error) {
	if !t.User {
		return "/Library/LaunchDaemons/" + t.Name + ".plist", "system", nil
	}
	dir, err := os.UserHomeDir()
	return filepath.Join(dir, "Library", "LaunchAgents", t.Name+".plist"), fmt.Sprintf("gui/%d", os.Getuid()), err
}

func (launchd) files(t Timer) ([]File, error) {
	var entries []string
	for _, at := range t.calendar().apart() {
		if entries = append(entries, launchdEntries(at)...); len(entries) > mostLaunchdEntries {
			return nil, fmt.Errorf("%w: launchd would need more than %d entries, one for each combination of month, day, hour and minute", ErrInexpressible, mostLaunchdEntries)
		}
	}
	var b strings.Builder
	b.WriteString(xml.Header + plistHead(t) + plistEnv(t) + launchdTimes + "<array>\n")
	for _, at := range entries {
		b.WriteString("  <dict>" + at + "</dict>\n")
	}
	b.WriteString("</array>\n")
	if t.StopLimit > 0 {
		fmt.Fprintf(&b, "<key>ExitTimeOut</key><integer>%d</integer>\n", int(t.StopLimit.Seconds()))
	}
	b.WriteString(plistEnd(t))
	path, _, err := launchdPlace(t)
	return []File{{path, b.String()}}, err
}

func plistString(s string) string { return "<string>" + html.EscapeString(s) + "</string>\n" }

// plistHead opens a property list with the name and the command.
func plistHead(t Timer) string {
	head := "<plist version=\"1.0\"><dict>\n<key>Label</key>" + plistString(t.Name) + "<key>ProgramArguments</key><array>\n"
	for _, arg := range t.Args {
		head += "  " + plistString(arg)
	}
	return head + "</array>\n"
}

func plistEnv(t Timer) string {
	text := "<key>EnvironmentVariables</key><dict>\n"
	for _, v := range t.Env {
		name, value, _ := strings.Cut(v, "=")
		text += "  <key>" + name + "</key>" + plistString(value)
	}
	return text + "</dict>\n"
}

// plistEnd closes a property list with the log.
func plistEnd(t Timer) string {
	return "<key>StandardErrorPath</key>" + plistString(t.ownFile(".log")) + "</dict></plist>\n"
}

// launchdEntries lists every combination: an entry has one value for each field, or none for all.
func launchdEntries(t Times) []string {
	entries := []string{""}
	combine := func(key string, values []int, all int) {
		if len(values) == 0 || len(values) == all || len(entries) > mostLaunchdEntries {
			return
		}
		var more []string
		for _, e := range entries {
			for _, v := range values {
				more = append(more, fmt.Sprintf("%s<key>%s</key><integer>%d</integer>", e, key, v))
			}
		}
		entries = more
	}
	combine("Month", t.Months, 12)
	combine("Day", t.Days, 31)
	combine("Weekday", t.Weekdays, 7)
	combine("Hour", t.Hours, 24)
	combine("Minute", t.Minutes, 60)
	return entries
}

// install leaves an unchanged timer alone: unloading it stops a command that is running.
func (launchd) install(ctx context.Context, t Timer, files []File) error {
	path, domain, err := launchdPlace(t)
	if err != nil {
		return err
	}
	loaded := call(ctx, "launchctl", "print", domain+"/"+t.Name) == nil
	if loaded && files[0].isWritten() {
		return nil
	}
	if err := linkguard.MkdirAll(t.Dir, 0o700); err != nil { // for the log
		return err
	}
	if loaded {
		if err := bootOut(ctx, t, domain); err != nil {
			return err
		}
	}
	if err := write(0o755, files...); err != nil {
		return errors.Join(err, call(ctx, "launchctl", "bootstrap", domain, path)) // the earlier file is still there
	}
	waitUntil(ctx, stopWithin, func() bool { // a refusal is final unless launchd still knows the earlier job
		known := loaded && call(ctx, "launchctl", "print", domain+"/"+t.Name) == nil
		err = call(ctx, "launchctl", "bootstrap", domain, path)
		return err == nil || !known
	})
	return err
}

// bootOut waits until launchd has forgotten a job. The command returns while the job is still ending, in some versions
// with an error, and bootstrap fails until then. An interruption must not leave the job unloaded, so it is ignored.
func bootOut(ctx context.Context, t Timer, domain string) error {
	ctx, target, limit := context.WithoutCancel(ctx), domain+"/"+t.Name, max(t.StopLimit, stopWithin)+stopMargin
	err := call(ctx, "launchctl", "bootout", target)
	if status, ok := errors.AsType[*exec.ExitError](err); err != nil && (!ok || status.ExitCode() != bootOutInProgress) {
		return err
	}
	unlisted := func() bool {
		said, _ := tool(ctx, "", "launchctl", "print", target) // it fails for a job that is not loaded
		return said == ""
	}
	if !waitUntil(ctx, limit, unlisted) {
		return fmt.Errorf("launchd has not stopped %s within %s", t.Name, limit)
	}
	return nil
}

// bootOutInProgress is the exit code of launchctl for a job that is still ending.
const bootOutInProgress = 36

func (launchd) remove(ctx context.Context, t Timer) error {
	path, domain, err := launchdPlace(t)
	if err != nil {
		return err
	}
	if call(ctx, "launchctl", "print", domain+"/"+t.Name) == nil {
		if err := bootOut(ctx, t, domain); err != nil {
			return err
		}
	}
	return removeFiles(path)
}

func (launchd) names(_ context.Context, t Timer) []string {
	path, _, err := launchdPlace(t)
	if err != nil {
		return nil
	}
	return namesIn(filepath.Dir(path), ".plist")
}
