package offsitecmd

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/cmd/holdfast/internal/unattended"
	"holdfast/internal/vault/offsite/destination"
)

func stopCommand(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use: "stop", Short: "interrupt the runs, as before unmounting a copy's disk", Args: cli.Exactly(0),
		Long: "Interrupts the off-site runs of all vaults, and returns when they have let go of\n" +
			"their disks. What they have copied stays. The next backup, commit of a gateway\n" +
			"or hourly check resumes them.",
		Example: "  holdfast offsite stop",
		RunE: func(c *cobra.Command, _ []string) error {
			if a.CheckOnly {
				return cli.ErrChecked
			}
			stopped, err := unattended.StopOffsite(c.Context(), a, 0)
			if err == nil && !stopped {
				a.Say("no off-site run is at work")
			}
			return err
		},
	}
}

var errTimeUp = errors.New("the time of --max-time is over")

// untilStopped does the work of a run, which another command or --max-time may end early.
func (r *running) untilStopped(ctx context.Context, work func(context.Context) error) error {
	ctx, end := r.config.Book().Stoppable(ctx)
	defer end()
	if r.maxTime > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, r.maxTime, errTimeUp)
		defer cancel()
	}
	err := work(ctx)
	cause := context.Cause(ctx)
	isCutShort := errors.Is(cause, destination.ErrStopped) || errors.Is(cause, errTimeUp)
	if err == nil || !isCutShort {
		return err
	}
	r.Stored.Followed(r.config.Profile.Vault) // or this command would start the next run as it ends
	return exit.WithHint(cause, exit.Failed, "the copy is not complete yet; to go on with it: holdfast offsite run")
}

// uploadLimit returns the limit for one copy; 0 is the copy's own. The limit of a backup never raises that.
func (r *running) uploadLimit(record destination.Record) int64 {
	if r.background && record.Upload > 0 {
		return min(int64(r.upload), record.Upload)
	}
	return int64(r.upload)
}
