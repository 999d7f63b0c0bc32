package nodecmd

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/internal/remedy"
	"holdfast/internal/system/timer"
	"holdfast/node"
)

// restartedMessage is printed by node restart once the node answers again.
type restartedMessage struct {
	Dir     string `json:"dir"`     // the node's folder
	Version string `json:"version"` // of the program that runs now
	PID     int    `json:"pid"`     // of the new process
}

func (restartedMessage) MessageType() string { return "node_restarted" }

func nodeRestart(a *cli.App) *cobra.Command {
	var dir string
	var user, force bool
	c := &cobra.Command{
		Use: "restart", Short: "restart the node's service, as after an upgrade or a change of node.toml", Args: cli.Exactly(0),
		Long: "Checks node.toml, and whether the vaults can do without the node for a moment, as holdfast node\n" +
			"can-stop does. Then it stops the service, starts it, and waits until the node answers.",
		Example: "  holdfast node restart",
		RunE: func(c *cobra.Command, _ []string) error {
			err := thisnode.NeedDir(dir)
			if err == nil && !force {
				err = checkRestart(c.Context(), dir)
			}
			if err != nil {
				return err
			}
			s, err := restartService(c.Context(), dir, user)
			if err != nil {
				return err
			}
			a.Reportf(restartedMessage{Dir: dir, Version: s.Version, PID: s.PID}, "the node runs again: %s\n", s.Version)
			return nil
		},
	}
	thisnode.DirFlag(c, &dir)
	c.Flags().BoolVar(&user, "user", os.Geteuid() != 0, "restart this user's service instead of the system-wide one")
	c.Flags().BoolVar(&force, "force", false, "restart even if a vault needs the node now")
	return c
}

// checkRestart refuses while a vault needs the running node.
func checkRestart(ctx context.Context, dir string) error {
	report, err := node.CanStop(ctx, dir, nil)
	if errors.Is(err, node.ErrNotRunning) || err == nil && report.Can {
		return nil
	}
	return exit.WithRemedy(errors.Join(errCannotStop, err), exit.CannotStop,
		remedy.Stepf("%v says why", remedy.Command{"node", "can-stop"}),
		remedy.Command{"node", "restart", "--force"}.Step().When("if backups may pause for a moment"))
}

// restartService stops nothing unless the node is fit to start again.
func restartService(ctx context.Context, dir string, user bool) (s node.Status, err error) {
	plan, err := thisnode.PlanService(dir, unattended.Flags{User: user})
	if err != nil {
		return s, err
	}
	found := unattended.SchedulersWith(ctx, plan.Service)
	if len(found) == 0 {
		return s, exit.WithRemedy(errors.New("the node has no service to restart"), exit.Failed,
			remedy.Stepf("stop %v and start it again", remedy.Command{"node", "run"}),
			remedy.Stepf("or make it a service: %v", remedy.Command{"node", "service", "install"}))
	}
	by := found[0]
	stopped := thisnode.StopService(ctx, plan.Service, by, by.StopService)
	started := by.StartService(context.WithoutCancel(ctx), plan.Service) // whatever has failed, the service must not stay stopped
	if stopped != nil {
		return s, stopped
	}
	s, err = thisnode.AwaitNode(ctx, dir, func(err error) bool {
		if err != nil && by == timer.Cron { // its old script may have been ending still
			started = by.StartService(ctx, plan.Service)
		}
		return err == nil || started != nil
	})
	if err = errors.Join(started, err); err != nil {
		return s, exit.WithRemedy(fmt.Errorf("the node has not come back: %w", err), exit.Failed,
			remedy.Stepf("%s; fix the cause and run %v", by.ServiceLog(plan.Service), remedy.Command{"node", "restart"}))
	}
	return s, nil
}
