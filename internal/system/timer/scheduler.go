package timer

import (
	"context"
	"errors"
	"runtime"
	"slices"
	"strings"
	"time"
)

// Scheduler is a system's way to start timers. Its methods may be called only on the constants below.
type Scheduler string

// The schedulers.
const (
	Systemd Scheduler = "systemd"
	Cron    Scheduler = "cron"
	Launchd Scheduler = "launchd"
	Windows Scheduler = "windows"
)

// Schedulers lists them all.
func Schedulers() []Scheduler { return []Scheduler{Systemd, Cron, Launchd, Windows} }

// Valid reports whether s is one of the constants.
func (s Scheduler) Valid() bool { return slices.Contains(Schedulers(), s) }

// Usual returns this machine's scheduler.
func Usual(ctx context.Context, user bool) Scheduler {
	switch {
	case runtime.GOOS == "windows":
		return Windows
	case runtime.GOOS == "darwin":
		return Launchd
	case systemdRuns(ctx, user):
		return Systemd
	}
	return Cron
}

type backend interface {
	files(Timer) ([]File, error)
	install(context.Context, Timer, []File) error
	remove(context.Context, Timer) error
	// names lists the timers in the place of a given one. Other programs' may be among them.
	names(context.Context, Timer) []string
	// installed reads back what files has returned for an installed timer.
	installed(context.Context, Timer) ([]File, error)
}

type fullBackend interface {
	backend
	serviceBackend
}

func (s Scheduler) backend() fullBackend {
	return map[Scheduler]fullBackend{Systemd: systemd{}, Cron: cron{}, Launchd: launchd{}, Windows: tasks{}}[s]
}

// Files returns what Install would write. The error may be ErrInexpressible.
func (s Scheduler) Files(t Timer) ([]File, error) { return s.backend().files(t) }

// Install writes and activates a timer, in place of one with its name. It can be repeated. It never starts the
// command of a timer with a calendar: a time that has passed before is not made up for. After a failure the earlier timer stays.
func (s Scheduler) Install(ctx context.Context, t Timer) error {
	files, err := s.Files(t)
	if err != nil {
		return err
	}
	return installOrRestore(ctx, s.backend(), t, files)
}

// Remove deactivates a timer and removes its files, except a log. The timer need not exist.
func (s Scheduler) Remove(ctx context.Context, t Timer) error { return s.backend().remove(ctx, t) }

// Start has the scheduler start an installed timer's command now, and does not wait for its end.
// Cron has no way to do that, and returns [errors.ErrUnsupported].
func (s Scheduler) Start(ctx context.Context, t Timer) error {
	switch s {
	case Systemd:
		return systemctl(ctx, t, "start", "--no-block", t.Name+".service")
	case Launchd:
		_, domain, err := launchdPlace(t)
		if err != nil {
			return err
		}
		return call(ctx, "launchctl", "kickstart", domain+"/"+t.Name)
	case Windows:
		return call(ctx, "schtasks", "/Run", "/TN", t.Name)
	}
	return errors.ErrUnsupported
}

// Has reports whether a timer is installed.
func (s Scheduler) Has(ctx context.Context, t Timer) bool {
	return slices.Contains(s.backend().names(ctx, t), t.Name)
}

// Find returns the names of the installed timers that begin with the name of a given one.
func (s Scheduler) Find(ctx context.Context, prefix Timer) []string {
	names := slices.DeleteFunc(s.backend().names(ctx, prefix), func(name string) bool { return !strings.HasPrefix(name, prefix.Name) })
	slices.Sort(names)
	return slices.Compact(names)
}

// Scoped reports whether a user's timers are apart from the machine's.
func (s Scheduler) Scoped() bool { return s == Systemd || s == Launchd }

// Interval returns how often a timer with Every really starts. Only systemd takes any interval; the others
// start it at least as often, and at least hourly.
func (s Scheduler) Interval(every time.Duration) time.Duration {
	if s == Systemd {
		return every
	}
	return time.Duration(hourlyStep(every)) * time.Minute
}

// Log says where the output of a timer's command is found.
func (s Scheduler) Log(t Timer) string {
	switch s {
	case Systemd:
		return "to read the log: " + strings.Join(scoped(t.User, "journalctl", "-u", t.Name), " ")
	case Cron:
		return "cron mails the output to this user"
	}
	return "the log is " + t.ownFile(".log")
}
