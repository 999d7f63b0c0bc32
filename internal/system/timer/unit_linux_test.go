package timer

import (
	"context"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/seeded"
)

// commandTexts returns a timer's and a service's file with the command.
func commandTexts(t *testing.T, s Scheduler, program, home string) (texts []string) {
	t.Helper()
	env := []string{homeIs + home, "PATH=" + program + "s"}
	files, err := s.Files(Timer{
		Name: "job", User: true, Dir: "/dir", Every: time.Hour, Now: time.Unix(0, 0), Env: env,
		Args: []string{program, "run", "/old/holdfast"}, Cleanup: []string{program, "finish"},
	})
	must(t, err)
	texts = append(texts, files[0].Text)
	for _, account := range []string{"", "anna"} {
		files, err = s.ServiceFiles(Service{Name: "store", User: true, Dir: "/dir", Env: env, Args: []string{program, "store"}, Account: account})
		must(t, err)
		texts = append(texts, files[0].Text)
	}
	return texts
}

// Whatever the paths are, a unit's program and home are read back, and a new program changes nothing else.
func TestProgramAndHomeAreReadBack(t *testing.T) {
	random := rand.New(rand.NewPCG(seeded.Seed(t), 0))
	for _, s := range Schedulers() {
		pieces := strings.Split(`a| |'|%|%%|$|$$|\|&|<|ä|\n|;`, "|")
		if s != Windows { // its paths have no quotes
			pieces = append(pieces, `"`)
		}
		path := func() (text string) {
			for range random.IntN(5) {
				text += pieces[random.IntN(len(pieces))]
			}
			return "/" + text + "x"
		}
		for range 50 {
			program, home, next, x := path(), path(), path(), s.syntax()
			for _, text := range commandTexts(t, s, program, home) {
				if p, h := x.read(text); p != program || h != home {
					t.Fatalf("%s: read %q and %q for %q and %q from\n%s", s, p, h, program, home, text)
				}
				changed := x.withProgram(text, next)
				if p, h := x.read(changed); p != next || h != home || !strings.Contains(changed, "/old/holdfast") && strings.Contains(text, "/old/holdfast") {
					t.Fatalf("%s: with %q:\n%s", s, next, changed)
				}
			}
		}
	}
}

func TestAMovedProgramIsFoundAndRepaired(t *testing.T) {
	for _, s := range []Scheduler{Systemd, Cron, Launchd, Windows} {
		dir := fakeTools(t)
		for _, name := range []string{"old", "new", "loginctl", "schtasks", "launchctl"} {
			fakeTool(t, dir, name, "")
		}
		must(t, write(0o700, File{Path: filepath.Join(dir, "table")}))
		timerOf := func(program string) Timer {
			program = filepath.Join(dir, program)
			return Timer{
				Name: "holdfast-job", User: true, Dir: dir, At: calendarOf(t, "0 3 * * *"), Now: time.Unix(0, 0),
				Args: []string{program, "run"}, Cleanup: []string{program, "finish"}, Env: []string{homeIs + dir},
			}
		}
		only := func(want ...Fault) Unit {
			t.Helper()
			all := s.Units(Timer{Name: "holdfast-", User: true, Dir: dir}, filepath.Join(dir, "services"))
			if len(all) != 1 || all[0].Home != dir || all[0].Service || !slices.Equal(all[0].Faults(t.Context()), want) {
				t.Fatalf("%s has %+v, and not one timer with %v", s, all, want)
			}
			return all[0]
		}
		must(t, s.Install(t.Context(), timerOf("old")))
		only()
		must(t, os.Chmod(filepath.Join(dir, "old"), 0o600))
		only(ProgramBarred)
		must(t, os.Remove(filepath.Join(dir, "old")))
		must(t, only(ProgramGone).Repair(t.Context(), filepath.Join(dir, "new")))
		only()
		want, err := s.Files(timerOf("new"))
		must(t, err)
		if got, err := s.backend().installed(t.Context(), timerOf("new")); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s has %q: %v", s, got, err)
		}
	}
}

// The script that restarts a service has the program's path in its memory.
func TestRepairRestartsAServiceOfCron(t *testing.T) {
	dir := fakeTools(t)
	must(t, write(0o700, File{Path: filepath.Join(dir, "table")}))
	for _, name := range []string{"old", "new"} {
		fakeTool(t, dir, name, `echo $$ >"$0.pid"; exec sleep 600`)
	}
	services := filepath.Join(dir, "services")
	s := Service{Name: "holdfast-store", Dir: filepath.Join(services, "holdfast-store"), Args: []string{filepath.Join(dir, "old"), "run"}}
	t.Cleanup(func() { must(t, Cron.RemoveService(context.WithoutCancel(t.Context()), s)) })
	runs := func(program string) Unit {
		t.Helper()
		all := Cron.Units(Timer{Name: "holdfast-", Dir: dir}, services)
		hasStarted := func() bool {
			pid, _ := os.ReadFile(filepath.Join(dir, program+".pid"))
			return string(pid) == strconv.Itoa(all[0].PID(t.Context()))+"\n"
		}
		if len(all) != 1 || !all[0].Service || !waitUntil(t.Context(), time.Minute, hasStarted) {
			t.Fatalf("%s does not run: %+v", program, all)
		}
		return all[0]
	}
	must(t, Cron.InstallService(t.Context(), s))
	must(t, runs("old").Repair(t.Context(), filepath.Join(dir, "new")))
	if faults := runs("new").Faults(t.Context()); len(faults) > 0 {
		t.Error(faults)
	}
}

func TestFaultsThatTheSchedulerKnows(t *testing.T) {
	dir := fakeTools(t)
	const shows = `case $4 in *Result) echo Result=$RESULT ;; *Status) echo ExecMainStatus=$STATUS ;; esac`
	fakeTool(t, dir, "systemctl", shows+`; test "$2" != "$FAILS"`)
	fakeTool(t, dir, "loginctl", `echo Linger=$LINGER`)
	for _, c := range []struct {
		env     string
		service bool
		want    []Fault
	}{
		{"", false, nil},
		{"FAILS=is-active", false, []Fault{TurnedOff}},
		{"FAILS=is-active", true, nil},
		{"FAILS=is-enabled", true, []Fault{TurnedOff}},
		{"RESULT=exit-code STATUS=3", false, nil},
		{"RESULT=success STATUS=203", false, nil},
		{"RESULT=resources", false, []Fault{StartFailed}},
		{"RESULT=exit-code STATUS=203 LINGER=no", true, []Fault{StartFailed, NoLingering}},
	} {
		for _, variable := range strings.Fields("FAILS= RESULT= STATUS= LINGER=yes " + c.env) {
			name, value, _ := strings.Cut(variable, "=")
			t.Setenv(name, value)
		}
		u := Unit{Name: "job", Scheduler: Systemd, User: true, Service: c.service, Program: "/bin/sh"}
		if got := u.Faults(t.Context()); !slices.Equal(got, c.want) {
			t.Errorf("%+v: %v", c, got)
		}
	}
	must(t, write(0o700, File{filepath.Join(dir, "table"), "0 3 * * * x # job-2\n"}))
	if got := (Unit{Name: "job", Scheduler: Cron, Program: "/bin/sh"}).Faults(t.Context()); !slices.Equal(got, []Fault{Unlisted}) {
		t.Errorf("without its line: %v", got)
	}
}

func TestTheRuntimeFolderIsThisUsers(t *testing.T) {
	own, usual := t.TempDir(), "/run/user/"+strconv.Itoa(os.Getuid())
	others := "/"
	if os.Getuid() == 0 {
		others = t.TempDir()
		must(t, os.Chown(others, 65534, 65534))
	}
	for variable, want := range map[string]string{own: own, "": usual, others: usual} {
		t.Setenv(runtimeVariable, variable)
		dir, named := runtimeDir()
		if command := systemctlCommand(true, "restart"); dir != want || named != (want == own) || strings.Contains(command, usual) == named {
			t.Errorf("with %q: %s, %t, %s", variable, dir, named, command)
		}
	}
}
