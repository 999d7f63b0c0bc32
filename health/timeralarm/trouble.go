package timeralarm

import (
	"context"
	"os"
	"slices"
	"strings"
	"time"

	"holdfast/internal/concern"
	"holdfast/internal/remedy"
	"holdfast/internal/system/timer"
	"holdfast/internal/unitkind"
	"holdfast/vault/jobs"
)

// Stopped is the kind of concern for timers and services that cannot run.
const Stopped concern.Kind = "timer_stopped"

// RepairCommand points the timers and services to the program that runs it, and turns them on.
func RepairCommand() remedy.Command { return remedy.Command{"schedule", "install", "--repair"} }

// askLimit is how long the schedulers have for all answers.
const askLimit = 20 * time.Second

// Trouble is one cause, with all units that it stops.
type Trouble struct {
	Fault  timer.Fault
	Cause  string
	Next   remedy.Remedy
	Labels []string // of the units
	Jobs   []string // whose timers are among them
	Timers bool     // there are timers among them, and not only services
}

// Find asks the schedulers about the timers and services of a home folder.
//
// SPEC: `status` and `doctor` name every timer and service that cannot run
func Find(ctx context.Context, home string) []Trouble {
	if isOthers(home) {
		return nil
	}
	units := Installed(home)
	all := Examine(ctx, units)
	for _, s := range jobs.OpenBook(home).Look(time.Time{}) {
		for _, name := range lostTimers(s, units) {
			all = with(all, timer.Unit{Name: name, Scheduler: timer.Scheduler(s.Scheduler)}, timer.Unlisted)
		}
	}
	for i, t := range all {
		if t.Fault == timer.Unlisted && len(t.Jobs) > 0 {
			all[i].Next.Command = t.Next.Command.With(configFlag(home, t.Jobs[0])...)
		}
	}
	return all
}

// configFlag names a job's file if that is not in its usual place.
func configFlag(home, job string) []string {
	s, _ := jobs.OpenBook(home).State(job, time.Time{})
	if s.File == "" || s.IsFrom(home+string(os.PathSeparator)+jobs.FileName) {
		return nil
	}
	return []string{"--config", s.File}
}

// Examine asks the schedulers about some units.
func Examine(ctx context.Context, units []timer.Unit) (all []Trouble) {
	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	for _, u := range units {
		for _, fault := range u.Faults(ctx) {
			all = with(all, u, fault)
		}
	}
	return all
}

// lostTimers names the timers that a job's record expects, and that have no files.
func lostTimers(s jobs.State, units []timer.Unit) (names []string) {
	in := timer.Scheduler(s.Scheduler)
	if !in.Valid() || s.Schedule.IsZero() {
		return nil
	}
	has := func(is func(name string) bool) bool {
		return slices.ContainsFunc(units, func(u timer.Unit) bool { return u.Scheduler == in && !u.Service && is(u.Name) })
	}
	if !has(func(name string) bool { return jobOf(name) == s.Name }) {
		names = append(names, unitkind.Job.Name(s.Name+"-"+s.Suffix))
	}
	if !has(func(name string) bool { return unitkind.Of(name) == unitkind.Check }) {
		names = append(names, unitkind.Check.Name(s.Suffix))
	}
	return names
}

// with adds a unit to the trouble that has the same cause and cure.
func with(all []Trouble, u timer.Unit, fault timer.Fault) []Trouble {
	cause, next := words(u, fault)
	i := slices.IndexFunc(all, func(t Trouble) bool { return t.Cause == cause && t.Next.String() == next.String() })
	if i < 0 {
		i, all = len(all), append(all, Trouble{Fault: fault, Cause: cause, Next: next})
	}
	t := &all[i]
	if t.Timers = t.Timers || !u.Service; !slices.Contains(t.Labels, Label(u)) {
		t.Labels = append(t.Labels, Label(u))
	}
	if job := jobOf(u.Name); job != "" {
		t.Jobs = append(t.Jobs, job)
	}
	return all
}

func words(u timer.Unit, fault timer.Fault) (cause string, next remedy.Remedy) {
	switch fault {
	case timer.ProgramGone:
		return "the program " + u.Program + " is gone", RepairCommand().Step()
	case timer.ProgramBarred:
		return "the program " + u.Program + " may not be executed", RepairCommand().Step()
	case timer.Unlisted:
		return string(u.Scheduler) + " has no entry", reinstall(u)
	case timer.StartFailed:
		return "systemd has failed to start " + u.Program, RepairCommand().Step()
	case timer.NoCron:
		return "cron is not running", remedy.Stepf("sudo service cron start")
	case timer.NoLingering:
		return "lingering is off", remedy.Remedy{Text: timer.LingerCommand()}
	default:
		return "turned off or not loaded in " + string(u.Scheduler), RepairCommand().Step()
	}
}

// Text says what does not start, and why.
func (t Trouble) Text() string {
	units := t.Labels[len(t.Labels)-1]
	if others := t.Labels[:len(t.Labels)-1]; len(others) > 0 {
		units = strings.Join(others, ", ") + " and " + units
	}
	when := ""
	switch {
	case t.Fault == timer.NoLingering:
		when = " without a login"
	case t.spares():
		when = " after a reboot"
	}
	return units + " will not start" + when + ": " + t.Cause
}

// spares reports whether all that the trouble touches works until the next boot: holdfast starts a service without cron.
func (t Trouble) spares() bool { return t.Fault == timer.NoCron && !t.Timers }

// Concern returns the trouble as a concern. A route is told after a day, since a missed run has an alarm of its own,
// and an upgrade or a boot can cause it for a moment.
func (t Trouble) Concern() concern.Concern {
	c := concern.Concern{Kind: Stopped, Key: string(t.Fault) + "/" + t.Labels[0], Subject: t.Text(), Wait: concern.Patience}.With(t.Next)
	switch {
	case t.spares():
		c.Severity = concern.Note
	case t.Fault == timer.NoLingering || t.Fault == timer.NoCron:
		c.Severity = concern.Warning
	default:
		c.Severity = concern.Critical
	}
	return c
}
