package nodecmd

import (
	"context"
	"errors"
	"fmt"
	"os"

	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/cmd/holdfast/internal/thisnode"
	"holdfast/cmd/holdfast/internal/unattended"
	"holdfast/internal/system/timer"
	"holdfast/node"
)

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
	_, err := thisnode.AwaitNode(ctx, s.Data, func(err error) bool { return errors.Is(err, node.ErrNotRunning) })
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
