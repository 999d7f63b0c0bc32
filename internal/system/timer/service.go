package timer

import (
	"context"
	"errors"
	"strings"
	"time"
)

// ErrNotLasting says that a service is installed and started, but will not outlast a logout or a reboot.
var ErrNotLasting = errors.New("the service will not start by itself after a reboot")

const (
	// restartAfter is the pause between a failure of a service and its next start.
	restartAfter = 10 * time.Second
	// stopWithin is how long a service has to end when it is told to.
	stopWithin = 30 * time.Second
	// stopMargin is added to such a time when it is waited for.
	stopMargin = 10 * time.Second
)

// Service is a command that runs from the machine's start on, and is started again if it fails.
// It gets no variables but those of Env.
type Service struct {
	Name string
	User bool   // it is this user's, not the machine's
	Dir  string // for scripts and logs, where a scheduler has no place for them

	What    string   // a description
	Args    []string // the program comes first
	Env     []string // NAME=VALUE
	Data    string   // the folder that the command writes to
	Account string   // the user that a machine's service runs as; empty for the one that installs it
	Final   []int    // exit codes, besides 0, after which another start would not help

	// Confined lets the command do nothing but use the network and write to Data, where the scheduler can do that.
	// Neither the program nor Data may then be in a home or a temporary folder.
	Confined bool
	// Removable says that the disk with Data may come late or go away, and that the command deals with that.
	Removable bool
	// Provided marks a systemd unit that a package or an administrator has written. It is turned on and off, and
	// gets Env from a drop-in.
	Provided bool
}

// timer returns the timer with the same name and place, whose files are found and removed alike.
func (s Service) timer() Timer {
	return Timer{Name: s.Name, User: s.User, Dir: s.Dir, Args: s.Args, Env: s.Env}
}

type serviceBackend interface {
	serviceFiles(Service) ([]File, error)
	installService(context.Context, Service, []File) error
	removeService(context.Context, Service) error
	hasService(context.Context, Service) bool
	// installedService reads back what serviceFiles has returned.
	installedService(context.Context, Service) ([]File, error)
	stopService(context.Context, Service) error
	startService(context.Context, Service) error
}

// UsualForService is Usual, but chooses cron for a user whose own systemd does not run.
func UsualForService(ctx context.Context, user bool) Scheduler {
	s := Usual(ctx, user)
	if s == Systemd && user && call(ctx, scoped(user, "systemctl", "show-environment")...) != nil {
		return Cron
	}
	return s
}

// ServiceFiles returns what InstallService would write. The error may be ErrInexpressible.
func (s Scheduler) ServiceFiles(v Service) ([]File, error) {
	if v.timer().hasLineBreak() || strings.ContainsAny(v.Data, "\r\n") {
		return nil, errors.Join(ErrInexpressible, errors.New("a path has a line break"))
	}
	return s.backend().serviceFiles(v)
}

// InstallService writes a service, in place of one with its name, and starts it unless it runs. It can be repeated.
// After ErrNotLasting the service has been started all the same, if its scheduler runs.
func (s Scheduler) InstallService(ctx context.Context, v Service) error {
	files, err := s.ServiceFiles(v)
	if err != nil {
		return err
	}
	return s.backend().installService(ctx, v, files)
}

// RemoveService stops a service and removes its files, except a log. The service need not exist. Windows ends
// only the script, and leaves the command that it has started to the caller.
func (s Scheduler) RemoveService(ctx context.Context, v Service) error {
	return s.backend().removeService(ctx, v)
}

// HasService reports whether a service is installed.
func (s Scheduler) HasService(ctx context.Context, v Service) bool {
	return s.backend().hasService(ctx, v)
}

// ServiceLog says where the output of a service is found.
func (s Scheduler) ServiceLog(v Service) string {
	if s == Systemd {
		return s.Log(v.timer())
	}
	return "the log is " + v.timer().ownFile(".log")
}
