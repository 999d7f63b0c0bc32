package timer

import (
	"context"
	"errors"
	"os"
	"strings"
	"syscall"
)

// StopService tells an installed service to stop, until StartService or the next boot. It waits for as long as a
// service has to end. Windows ends only the script, and leaves the command that it has started to the caller.
func (s Scheduler) StopService(ctx context.Context, v Service) error {
	return s.backend().stopService(ctx, v)
}

// StartService starts an installed service, unless it runs.
func (s Scheduler) StartService(ctx context.Context, v Service) error {
	return s.backend().startService(ctx, v)
}

func (systemd) stopService(ctx context.Context, s Service) error {
	return systemctl(ctx, s.timer(), "stop", s.Name+".service")
}

func (systemd) startService(ctx context.Context, s Service) error {
	return systemctl(ctx, s.timer(), "start", s.Name+".service")
}

func (cron) stopService(ctx context.Context, s Service) error {
	if p := runningScript(ctx, s); p != nil {
		if err := p.Signal(syscall.SIGTERM); err != nil && !errors.Is(err, os.ErrProcessDone) {
			return err
		}
	}
	waitUntil(ctx, stopWithin+stopMargin, func() bool { return runningScript(ctx, s) == nil }) // the caller finds a command that goes on
	return ctx.Err()
}

func (cron) startService(ctx context.Context, s Service) error {
	if runningScript(ctx, s) != nil {
		return nil
	}
	return startScript(s)
}

func (launchd) stopService(ctx context.Context, s Service) error {
	_, domain, err := launchdPlace(s.timer())
	if err == nil {
		_ = call(ctx, "launchctl", "kill", "TERM", domain+"/"+s.Name) // it fails for a service that does not run
		waitUntil(ctx, stopWithin+stopMargin, func() bool {
			said, _ := tool(ctx, "", "launchctl", "print", domain+"/"+s.Name) // it fails for one that is not loaded
			return !strings.Contains(said, "state = running")
		})
	}
	return err
}

func (launchd) startService(ctx context.Context, s Service) error {
	_, domain, err := launchdPlace(s.timer())
	if err != nil {
		return err
	}
	return call(ctx, "launchctl", "kickstart", domain+"/"+s.Name)
}

func (tasks) stopService(ctx context.Context, s Service) error {
	_ = call(ctx, "schtasks", "/End", "/TN", s.Name) // it fails for a task that does not run
	return nil
}

func (tasks) startService(ctx context.Context, s Service) error {
	return call(ctx, "schtasks", "/Run", "/TN", s.Name)
}
