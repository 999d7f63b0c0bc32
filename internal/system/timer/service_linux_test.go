package timer

import (
	"encoding/xml"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func fakeTool(t *testing.T, dir, name, script string) {
	must(t, os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+script), 0o700))
}

func testService(dir string, args ...string) Service {
	return Service{Name: "node", User: true, Dir: filepath.Join(dir, "own 100%"), What: "a node", Args: args, Data: dir, Final: []int{64, 65}}
}

func eventually(t *testing.T, what string, done func() bool) {
	t.Helper()
	for end := time.Now().Add(2 * time.Minute); !done(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("gave up waiting until " + what)
		}
	}
}

func TestSystemdService(t *testing.T) {
	dir := fakeTools(t)
	fakeTool(t, dir, "loginctl", `test "$2" != "$FAILS"`)
	s := testService(dir, "/bin/true")
	for _, c := range []struct {
		fails           string
		has, notLasting bool
	}{{"enable", false, false}, {"enable-linger", true, true}, {"", true, false}} {
		t.Setenv("FAILS", c.fails)
		err := Systemd.InstallService(t.Context(), s)
		if Systemd.HasService(t.Context(), s) != c.has || errors.Is(err, ErrNotLasting) != c.notLasting || (err == nil) != (c.fails == "") {
			t.Errorf("%+v: %v", c, err)
		}
	}
	must(t, Systemd.RemoveService(t.Context(), s))
	if Systemd.HasService(t.Context(), s) || !strings.Contains(read(t, filepath.Join(dir, "calls")), "disable") {
		t.Error("the service is not removed")
	}
	s.Provided = true
	must(t, Systemd.InstallService(t.Context(), s))
	if exists(filepath.Join(dir, "systemd", "user", "node.service")) {
		t.Error("a unit hides the provided one")
	}
}

func TestSystemdTakesOddPaths(t *testing.T) {
	if _, err := exec.LookPath("systemd-analyze"); err != nil {
		t.Skip("systemd-analyze is not installed")
	}
	s := testService(`/srv/a "b" 100% $c`, "/bin/true", `/srv/a "b" 100% $c`)
	user := File{filepath.Join(t.TempDir(), "user.service"), s.Unit()}
	s.User, s.Confined, s.Account = false, true, "daemon"
	system := File{filepath.Join(t.TempDir(), "system.service"), s.Unit()}
	must(t, write(0o700, user, system))
	out, err := exec.CommandContext(t.Context(), "systemd-analyze", "verify", user.Path, system.Path).CombinedOutput()
	if err != nil || strings.Contains(string(out), "gnoring") {
		t.Errorf("%v: %s", err, out)
	}
}

func TestCronRestartsAndStopsAService(t *testing.T) {
	dir := fakeTools(t)
	sleep, err := exec.LookPath("sleep")
	must(t, err)
	fakeTool(t, dir, "sleep", "")
	fakeTool(t, dir, "program", `cd "$1"; [ -e failed ] || { : >failed; exit 1; }
trap 'kill $!; : >stopped; exit' TERM; `+sleep+` 300 & echo started; wait`)
	must(t, write(0o700, File{filepath.Join(dir, "table"), "0 0 * * * other\n"}))
	s := testService(dir, filepath.Join(dir, "program"), dir)
	defer Cron.RemoveService(t.Context(), s)
	log := s.timer().ownFile(".log")
	must(t, Cron.InstallService(t.Context(), s))
	eventually(t, "the second start", func() bool { return exists(log) && read(t, log) != "" })
	must(t, Cron.InstallService(t.Context(), s))
	if table := read(t, filepath.Join(dir, "table")); strings.Count(table, "@reboot ") != 1 || !Cron.HasService(t.Context(), s) {
		t.Error(table)
	}
	must(t, Cron.RemoveService(t.Context(), s))
	eventually(t, "it stops", func() bool { return exists(filepath.Join(dir, "stopped")) })
	if table := read(t, filepath.Join(dir, "table")); table != "0 0 * * * other\n" || read(t, log) != "started\n" || Cron.HasService(t.Context(), s) {
		t.Errorf("table %q, log %q", table, read(t, log))
	}
}

func TestCronScriptGivesUpAfterAFinalCode(t *testing.T) {
	s := testService(t.TempDir(), "/bin/sh", "-c", "echo unusable; exit 65")
	files, err := Cron.ServiceFiles(s)
	must(t, errors.Join(err, write(0o700, files[0])))
	_ = exec.CommandContext(t.Context(), "/bin/sh", files[0].Path).Run() // the log shows what it did
	if log := read(t, s.timer().ownFile(".log")); log != "unusable\n" {
		t.Error(log)
	}
}

func TestServicesOfLaunchdAndWindows(t *testing.T) {
	for scheduler, want := range map[Scheduler]string{Launchd: "print bootstrap kickstart print", Windows: "/Create /Run /End /Query /Delete"} {
		dir := fakeTools(t)
		fakeTool(t, dir, "launchctl", `echo "$1" >>"$HOME/calls"; test "$1" != print`)
		fakeTool(t, dir, "schtasks", `echo "$1" >>"$HOME/calls"`)
		s := testService(dir, "holdfast", "a<&b")
		files, err := scheduler.ServiceFiles(s)
		must(t, err)
		d := xml.NewDecoder(strings.NewReader(files[len(files)-1].Text))
		d.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil }
		must(t, d.Decode(new(struct{})))
		if err := scheduler.InstallService(t.Context(), s); !errors.Is(err, ErrNotLasting) || !scheduler.HasService(t.Context(), s) {
			t.Errorf("%s: %v", scheduler, err)
		}
		must(t, scheduler.RemoveService(t.Context(), s))
		if calls := strings.Join(strings.Fields(read(t, filepath.Join(dir, "calls"))), " "); calls != want || scheduler.HasService(t.Context(), s) {
			t.Errorf("%s: %s", scheduler, calls)
		}
	}
}
