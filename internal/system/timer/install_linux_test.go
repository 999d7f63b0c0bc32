package timer

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// fakeTools puts a systemctl that logs and a crontab that keeps a file on the PATH, and returns their folder.
func fakeTools(t *testing.T) string {
	dir := t.TempDir()
	for name, script := range map[string]string{
		"systemctl": `test "$2" = show-environment || echo "$2" >>"$HOME/calls"; test "$2" != "$FAILS"`,
		"crontab":   `if [ "$1" = -l ]; then cat "$HOME/table"; else cat >"$HOME/table"; fi`,
	} {
		must(t, os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+script), 0o700))
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	for _, name := range []string{"HOME", "XDG_CONFIG_HOME", "XDG_DATA_HOME"} {
		t.Setenv(name, dir)
	}
	return dir
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	must(t, err)
	return string(text)
}

func TestSystemdForgetsTheLastStartOfOtherTimes(t *testing.T) {
	dir := fakeTools(t)
	stamp := File{Path: filepath.Join(dir, "systemd", "timers", "stamp-job.timer")}
	for _, c := range []struct {
		at, fails, calls string
		forgets, passes  bool
	}{
		{"0 3 * * *", "daemon-reload", "daemon-reload", false, false},
		{"0 3 * * *", "", "daemon-reload clean enable", true, true},
		{"0 3 * * *", "", "is-active daemon-reload enable", false, true},
		{"0 3 * * *", "is-active", "is-active disable daemon-reload clean enable", true, true},
		{"0 4 * * *", "clean", "is-active disable daemon-reload clean enable", true, true},
		{"0 5 * * *", "enable", strings.TrimSpace(strings.Repeat("is-active disable daemon-reload clean enable clean enable ", 2)), true, false},
	} {
		t.Setenv("FAILS", c.fails)
		must(t, write(0o700, stamp, File{Path: filepath.Join(dir, "calls")}))
		err := Systemd.Install(t.Context(), Timer{Name: "job", User: true, At: calendarOf(t, c.at), Args: []string{"holdfast"}})
		calls := strings.Join(strings.Fields(read(t, filepath.Join(dir, "calls"))), " ")
		if calls != c.calls || exists(stamp.Path) == c.forgets || (err == nil) != c.passes {
			t.Errorf("%+v: %s; %v", c, calls, err)
		}
	}
	if info, err := os.Stat(filepath.Join(dir, "systemd", "user", "job.service")); err != nil || info.Mode().Perm() != 0o600 {
		t.Error(info, err)
	}
}

func TestCronReplacesOnlyItsOwnLines(t *testing.T) {
	dir := fakeTools(t)
	table := filepath.Join(dir, "table")
	const others = "0 0 * * * other # watch-2\n# 37 * * * * by hand\n"
	must(t, write(0o700, File{table, others + "37 * * * * by hand"}))
	w := Timer{Name: "watch", Dir: dir, Args: []string{"holdfast", "SECRET"}, Former: func(line string) bool { return strings.HasSuffix(line, "by hand") }}
	if !Cron.Has(t.Context(), w) {
		t.Error("the former line is not found")
	}
	for _, w.At = range []Calendar{append(calendarOf(t, "0 3 * * *"), calendarOf(t, "30 15 * * *")...), calendarOf(t, "0 4 * * *")} {
		must(t, Cron.Install(t.Context(), w))
		if own, ok := strings.CutPrefix(read(t, table), others); !ok || strings.Count(own, "\n") != len(w.At) || strings.Contains(own, "SECRET") {
			t.Error(read(t, table))
		}
	}
	if names := Cron.Find(t.Context(), Timer{Name: "wat", Dir: dir}); strings.Join(names, " ") != "watch watch-2" {
		t.Error(names)
	}
	if must(t, Cron.Remove(t.Context(), w)); read(t, table) != others || Cron.Has(t.Context(), w) {
		t.Error(read(t, table))
	}
}

func TestRewriteKeepsAllButTheReplacedTexts(t *testing.T) {
	for _, s := range []Scheduler{Systemd, Cron} {
		dir := fakeTools(t)
		must(t, os.WriteFile(filepath.Join(dir, "table"), nil, 0o600))
		timerFor := func(id string) Timer {
			return Timer{Name: "watch-" + id, User: true, Dir: dir, Every: time.Hour, Args: []string{"holdfast", "--vault", id, "--mail", "anna"}}
		}
		must(t, s.Install(t.Context(), timerFor("0ld")))
		must(t, s.Rewrite(t.Context(), Timer{Name: "watch-0ld", User: true, Dir: dir}, strings.NewReplacer("0ld", "n3w")))
		want, err := s.Files(timerFor("n3w"))
		must(t, err)
		got, err := s.backend().installed(t.Context(), timerFor("n3w"))
		if err != nil || !slices.Equal(got, want) || s.Has(t.Context(), timerFor("0ld")) {
			t.Errorf("%s has %q: %v", s, got, err)
		}
	}
}
