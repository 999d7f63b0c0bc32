package storecmd

import (
	"context"
	"fmt"
	"log/slog"
	"os"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/internal/visible"
)

func (w Work) runCommand(a *cli.App) *cobra.Command {
	var onDemand bool
	c := &cobra.Command{
		Use: "run", Short: "run the store's nodes in the foreground", Args: cli.Exactly(0),
		Long: "Runs all parts of the store whose disks are there, and picks up the others when they come. The service that setup\n" +
			"installs runs this command. Without one, any command that needs the nodes starts it in the background.",
		Example: "  holdfast store run",
		RunE: w.onStore(a, func(ctx context.Context, m *machine, _ []string) error {
			defer cli.ShareMemory(ctx)()
			m.store.Log = visible.NewLog(a.Err, !cli.Terminal(a.Err), slog.LevelInfo)
			if onDemand {
				return m.store.ServeOnDemand(ctx)
			}
			return m.store.Serve(ctx)
		}),
	}
	c.Flags().BoolVar(&onDemand, "on-demand", false, "end if another process runs the nodes, and give way to a service")
	return c
}

func (w Work) stopCommand(a *cli.App) *cobra.Command {
	var remove, ofUser bool
	c := &cobra.Command{
		Use: "stop", Short: "stop the store's nodes, as before unplugging a disk", Args: cli.Exactly(0),
		Long: "The next command that needs the nodes starts them again, and so does a scheduled backup.\n" +
			"An off-site run gets 10 seconds to finish. It is then interrupted, and resumes later.",
		Example: "  holdfast store stop",
		RunE: w.onStore(a, func(ctx context.Context, _ *machine, _ []string) error {
			if err := thisstore.Stop(ctx, a); err != nil {
				return err
			}
			a.Say("the store is stopped; the next command that needs it starts it again")
			if !remove {
				return nil
			}
			return removeService(ctx, ofUser)
		}),
	}
	c.Flags().BoolVar(&remove, "remove-service", false, "also remove the service that starts them after a reboot")
	c.Flags().BoolVar(&ofUser, "user", os.Geteuid() != 0, "remove this user's service instead of the system-wide one")
	return c
}

func removeService(ctx context.Context, ofUser bool) error {
	s, err := thisstore.Service(ofUser)
	if err != nil {
		return err
	}
	for _, from := range unattended.SchedulersWith(ctx, s) {
		if err := from.RemoveService(ctx, s); err != nil {
			return fmt.Errorf("remove %s: %w", s.Name, err)
		}
	}
	unattended.RemoveProgramCopy(s)
	return nil
}
