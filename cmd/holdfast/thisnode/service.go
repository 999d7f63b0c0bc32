package thisnode

import (
	"context"
	"errors"
	"fmt"
	"os"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/internal/remedy"
	"holdfast/internal/system/timer"
	"holdfast/node"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodehost"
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
	return StartServiceWith(ctx, a, dir, unattended.Flags{User: user, Scheduler: timer.UsualForService(ctx, user)})
}

func StartServiceWith(ctx context.Context, a *cli.App, dir string, f unattended.Flags) (r RunningService, err error) {
	s, err := PlanService(dir, f)
	if err != nil {
		return r, err
	}
	r = RunningService{Name: s.Name, Scheduler: f.Scheduler, Log: f.Scheduler.ServiceLog(s.Service)}
	_, silent := node.Ask(ctx, dir)
	byHand := silent == nil && len(unattended.SchedulersWith(ctx, s.Service)) == 0
	refused := func(err error) error {
		return exit.WithRemedy(fmt.Errorf("the node's service is not installed: %w", err), exit.Failed,
			remedy.Stepf("fix the cause and run %v", remedy.Command{"node", "service", "install"}),
			remedy.Stepf("or start the node yourself with %v", remedy.Command{"node", "run"}))
	}
	if err := nodehost.HandOver(dir); err != nil {
		return r, refused(err)
	}
	if c, err := nodeconfig.ReadConfig(dir); err == nil {
		unattended.WarnUnkept(a, c.Notify.Exec)
	}
	r.Lasting, err = f.InstallService(ctx, a, s, unattended.Steps{
		Refused: refused,
		Stop: func(ctx context.Context, from timer.Scheduler) error {
			return StopService(ctx, s.Service, from, from.StopService)
		},
		Ready: func(ctx context.Context) (err error) {
			if r.Status, err = AwaitNode(ctx, dir, func(err error) bool { return err == nil }); err != nil && ctx.Err() == nil {
				err = exit.WithRemedy(fmt.Errorf("the new service's node does not answer: %w", err), exit.Failed,
					remedy.Stepf("%s; fix the cause and run %v", r.Log, remedy.Command{"node", "service", "install"}))
			}
			return err
		},
	})
	if err == nil && byHand {
		a.Warn("the node was already running outside the service; the service takes over when that process ends")
	}
	return r, err
}

// StopService stops or removes the node's service by a method of its scheduler, and waits until the node has ended.
func StopService(ctx context.Context, s timer.Service, from timer.Scheduler, stop func(context.Context, timer.Service) error) error {
	if err := stop(ctx, s); err != nil {
		return exit.WithHint(fmt.Errorf("stop %s: %w", s.Name, err), exit.Failed, "fix the cause and run the same command again")
	}
	if _, silent := node.Ask(ctx, s.Data); silent == nil && from == timer.Windows {
		if p, err := os.FindProcess(node.PID(s.Data)); err == nil {
			_ = p.Kill() // a node that goes on is reported below
		}
	}
	_, err := AwaitNode(ctx, s.Data, func(err error) bool { return errors.Is(err, node.ErrNotRunning) })
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case !errors.Is(err, node.ErrNotRunning):
		return exit.WithHint(errors.New("the service is stopped, but the node still runs"), exit.Failed,
			fmt.Sprintf("it may have been started by hand; end process %d to stop it", node.PID(s.Data)))
	}
	return nil
}

// PlanService returns the service of a node that is fit to run.
func PlanService(dir string, f unattended.Flags) (s unattended.Service, err error) {
	if f.User && nodehost.IsPackaged(dir) {
		return s, exit.WithHint(fmt.Errorf("the node in %s belongs to the package's service", dir), exit.Usage, "run the command as root, without --user")
	}
	if _, err := nodeconfig.ReadConfig(dir); err != nil {
		return s, err
	}
	if _, err := identity.ReadKeys(dir); err != nil {
		return s, err
	}
	own, err := ServiceOf(dir, f.User)
	if err != nil {
		return s, err
	}
	own.Env = unattended.ShellEnv(!own.Provided)
	return unattended.PlanService(own)
}

func ServiceOf(dir string, user bool) (timer.Service, error) {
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

// AwaitNode asks the node in dir until the outcome is as wanted, or for as long as a service may take. It returns the last outcome.
func AwaitNode(ctx context.Context, dir string, wanted func(error) bool) (s node.Status, err error) {
	unattended.AwaitService(ctx, func() bool {
		s, err = node.Ask(ctx, dir)
		return wanted(err)
	})
	if !wanted(err) && ctx.Err() != nil {
		err = ctx.Err()
	}
	return s, err
}
