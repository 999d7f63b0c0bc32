package nodecmd

import (
	"context"
	"errors"
	"fmt"
	"os"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/cmd/holdfast/internal/unattended"
	"holdfast/internal/node/nodehost"
	"holdfast/internal/system/timer"
	"holdfast/node"
	"holdfast/node/identity"
	"holdfast/node/settings"
)

// RunningService is a node that a scheduler runs.
type RunningService struct {
	Name      string
	Scheduler timer.Scheduler
	Log       string // says where the log is
	Lasting   bool   // it starts after a reboot without a login; if not, a warning has said what to do
	Status    node.Status
}

// StartService makes the node in dir run, now and after a reboot, and waits until it answers. It can be repeated.
// It prints only warnings, and its errors name the next step.
func StartService(ctx context.Context, a *cli.App, dir string) (RunningService, error) {
	user := os.Geteuid() != 0
	return startService(ctx, a, dir, unattended.Flags{User: user, Scheduler: timer.UsualForService(ctx, user)})
}

func startService(ctx context.Context, a *cli.App, dir string, f unattended.Flags) (r RunningService, err error) {
	s, err := planService(dir, f)
	if err != nil {
		return r, err
	}
	r = RunningService{Name: s.Name, Scheduler: f.Scheduler, Log: f.Scheduler.ServiceLog(s.Service)}
	_, silent := node.Ask(ctx, dir)
	byHand := silent == nil && len(unattended.SchedulersWith(ctx, s.Service)) == 0
	if err = nodehost.HandOver(dir); err == nil {
		r.Lasting, err = f.InstallService(ctx, a, s)
	}
	if err != nil {
		return r, exit.WithHint(fmt.Errorf("the node's service is not installed: %w", err), exit.Failed,
			"fix the cause and run holdfast node service install; or start the node yourself with holdfast node run")
	}
	if byHand {
		a.Warn("the node was already running outside the service; the service takes over when that process ends")
	}
	if r.Status, err = awaitNode(ctx, dir, func(err error) bool { return err == nil }); err != nil && ctx.Err() == nil {
		err = exit.WithHint(fmt.Errorf("the service is installed, but its node does not answer: %w", err), exit.Failed,
			r.Log+"; fix the cause and run holdfast node service install")
	}
	return r, err
}

// planService returns the service of a node that is fit to run.
func planService(dir string, f unattended.Flags) (s unattended.Service, err error) {
	if f.User && nodehost.IsPackaged(dir) {
		return s, exit.WithHint(fmt.Errorf("the node in %s belongs to the package's service", dir), exit.Usage, "run the command as root, without --user")
	}
	if _, err := settings.ReadConfig(dir); err != nil {
		return s, err
	}
	if _, err := identity.ReadKeys(dir); err != nil {
		return s, err
	}
	own, err := serviceOf(dir, f.User)
	if err != nil {
		return s, err
	}
	return unattended.PlanService(own, "holdfast node service install")
}

func serviceOf(dir string, user bool) (timer.Service, error) {
	program, err := unattended.Program()
	if err != nil {
		return timer.Service{}, err
	}
	if nodehost.IsPackaged(dir) {
		program = nodehost.PackageProgram
	}
	h, err := cli.Home()
	return nodehost.Service(program, dir, cli.Absolute(h.Dir), user), err
}

// awaitNode asks the node in dir until the outcome is as wanted, or for as long as a service may take. It returns the last outcome.
func awaitNode(ctx context.Context, dir string, wanted func(error) bool) (s node.Status, err error) {
	unattended.AwaitService(ctx, func() bool {
		s, err = node.Ask(ctx, dir)
		return wanted(err)
	})
	if !wanted(err) && ctx.Err() != nil {
		err = ctx.Err()
	}
	return s, err
}

// stopService stops the node's service and removes it from a scheduler. The node's folder stays.
func stopService(ctx context.Context, s timer.Service, from timer.Scheduler) error {
	if err := from.RemoveService(ctx, s); err != nil {
		return exit.WithHint(fmt.Errorf("remove %s: %w", s.Name, err), exit.Failed, "fix the cause and run the same command again")
	}
	if _, silent := node.Ask(ctx, s.Data); silent == nil && from == timer.Windows {
		if p, err := os.FindProcess(node.PID(s.Data)); err == nil {
			_ = p.Kill() // a node that goes on is reported below
		}
	}
	_, err := awaitNode(ctx, s.Data, func(err error) bool { return errors.Is(err, node.ErrNotRunning) })
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case !errors.Is(err, node.ErrNotRunning):
		return exit.WithHint(errors.New("the service is removed, but the node still runs"), exit.Failed,
			fmt.Sprintf("it may have been started by hand; end process %d to stop it", node.PID(s.Data)))
	}
	unattended.RemoveProgramCopy(s)
	return nil
}
