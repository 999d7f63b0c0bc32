package timer

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// fakeSchedulers adds to fakeTools. Each refuses a timer or service with the word TYPO, or with minute 59. As the real one,
// launchctl keeps a job for a while after bootout, and refuses to load it until then.
func fakeSchedulers(t *testing.T) string {
	dir := fakeTools(t)
	fakeTool(t, dir, "loginctl", "")
	fakeTool(t, dir, "systemctl", `test "$2" != enable || ! grep -rq TYPO "$HOME/systemd"`)
	fakeTool(t, dir, "crontab", `cd; if [ "$1" = -l ]; then cat table; else cat >new; ! grep -q ^59 new && mv new table; fi`)
	fakeTool(t, dir, "schtasks", `test "$1" != /Create || ! grep -q TYPO "${6%xml}cmd"`)
	fakeTool(t, dir, "launchctl", `cd; case $1 in
print) cat loaded && if [ -e ended ]; then rm ending ended loaded; elif [ -e ending ]; then : >ended; fi ;;
bootout) : >ending; exit 36 ;;
bootstrap) { test ! -e loaded || ! : >early; } && ! grep -q TYPO "$3" && cp "$3" loaded ;;
esac`)
	must(t, os.WriteFile(filepath.Join(dir, "table"), nil, 0o600))
	return dir
}

func TestRefusedTimerLeavesTheEarlierOne(t *testing.T) {
	for _, s := range Schedulers() {
		dir := fakeSchedulers(t)
		timerOf := func(at, arg string) Timer {
			return Timer{Name: "job", User: true, Dir: dir, At: calendarOf(t, at), Args: []string{"holdfast", arg}}
		}
		good := timerOf("0 4 * * *", "second")
		must(t, s.Install(t.Context(), timerOf("0 3 * * *", "first")))
		must(t, s.Install(t.Context(), good))
		refused := s.Install(t.Context(), timerOf("59 5 * * *", "TYPO"))
		want, _ := s.Files(good)
		if got, err := s.backend().installed(t.Context(), good); refused == nil || err != nil || !slices.Equal(got, want) {
			t.Errorf("%s after %v has %q: %v", s, refused, got, err)
		}
		if s == Launchd && read(t, filepath.Join(dir, "loaded")) != want[0].Text || exists(filepath.Join(dir, "early")) {
			t.Error("launchd has not loaded the earlier timer, or was asked before it had unloaded one")
		}
		later := timerOf("0 6 * * *", "second")
		must(t, s.Retime(t.Context(), timerOf("0 6 * * *", "ignored")))
		want, _ = s.Files(later)
		if got, err := s.backend().installed(t.Context(), later); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s with other times has %q: %v", s, got, err)
		}
	}
}

func TestSavedServiceComesBack(t *testing.T) {
	for _, s := range []Scheduler{Systemd, Launchd, Windows} {
		dir := fakeSchedulers(t)
		good, bad := testService(dir, "holdfast", "good"), testService(dir, "holdfast", "TYPO")
		_ = s.InstallService(t.Context(), good) // a user's may not last
		old := s.SaveService(t.Context(), bad)
		if !old.Is(s, good) || old.Is(s, bad) || s.InstallService(t.Context(), bad) == nil {
			t.Errorf("%s does not tell the two apart", s)
		}
		if must(t, old.Restore(t.Context())); !s.SaveService(t.Context(), bad).Is(s, good) {
			t.Errorf("%s has not restored the service", s)
		}
	}
}

func TestProvidedUnitGetsVariablesFromADropIn(t *testing.T) {
	s := testService(fakeSchedulers(t), "holdfast")
	s.Provided, s.Env = true, []string{"HTTPS_PROXY=http://proxy"}
	path, err := serviceFile(s)
	must(t, err)
	if must(t, Systemd.InstallService(t.Context(), s)); !strings.Contains(read(t, path), `Environment="HTTPS_PROXY=http://proxy"`) {
		t.Error(read(t, path))
	}
	s.Env = nil
	if must(t, Systemd.InstallService(t.Context(), s)); exists(path) {
		t.Error("the proxy stays")
	}
}

func TestTasksOnTheDesktopHaveNoWindow(t *testing.T) {
	for _, dir := range []string{`C:\R&D`, `\\server\home`} {
		s := Service{Name: "node", User: true, Dir: dir, Args: []string{"holdfast"}}
		service, err := Windows.ServiceFiles(s)
		must(t, err)
		timer, err := Windows.Files(Timer{Name: s.Name, User: true, Dir: dir, At: calendarOf(t, "0 3 * * *")})
		must(t, err)
		for _, f := range []File{service[1], timer[1]} {
			var task struct {
				Exec struct{ Command, Arguments, WorkingDirectory string } `xml:"Actions>Exec"`
			}
			decode(t, f.Text, &task)
			if e := task.Exec; !strings.HasSuffix(e.Command, "conhost.exe") || !strings.HasPrefix(e.Arguments, "--headless ") ||
				!strings.Contains(e.Arguments, "node.cmd") || !strings.Contains(e.Arguments+e.WorkingDirectory, dir) {
				t.Errorf("%+v", e)
			}
		}
	}
}

func TestLoginOfAProxyStaysOutOfUnits(t *testing.T) {
	ctx, dir := t.Context(), fakeSchedulers(t)
	env := []string{"no_proxy=localhost", `https_proxy=http://anna:s3cret"$@proxy`}
	check := func(unit string, wanted bool) {
		t.Helper()
		info, err := os.Stat(unit + loginsExtension)
		if (err == nil) != wanted {
			t.Fatalf("%s: logins wanted: %v, but %v", unit, wanted, err)
		} else if !wanted {
			return
		}
		text, logins := read(t, unit), read(t, unit+loginsExtension)
		if strings.Contains(text, "s3cret") || !strings.Contains(text, "\nEnvironmentFile="+unit+loginsExtension+"\n") ||
			info.Mode().Perm() != 0o600 || logins != `https_proxy="http://anna:s3cret\"\$@proxy"`+"\n" {
			t.Errorf("%s\n%v %s", text, info.Mode(), logins)
		}
	}
	job := Timer{Name: "job", User: true, Dir: dir, At: calendarOf(t, "0 3 * * *"), Args: []string{"holdfast"}, Env: env}
	files, _ := Systemd.Files(job)
	must(t, Systemd.Install(ctx, job))
	job.Env, job.Args = nil, []string{"TYPO"}
	must(t, Systemd.Retime(ctx, job))
	_ = Systemd.Install(ctx, job) // refused
	check(files[0].Path, true)
	must(t, Systemd.Remove(ctx, job))
	check(files[0].Path, false)

	for _, provided := range []bool{false, true} {
		s := testService(dir, "holdfast")
		s.Provided, s.Env = provided, env
		unit, _ := serviceFile(s)
		must(t, Systemd.InstallService(ctx, s))
		old := Systemd.SaveService(ctx, s)
		s.Env = env[:1]
		must(t, Systemd.InstallService(ctx, s))
		check(unit, false)
		must(t, old.Restore(ctx))
		check(unit, true)
		must(t, Systemd.RemoveService(ctx, s))
		check(unit, provided) // the fake systemd has not enabled the provided unit, so nothing is removed
	}
}
