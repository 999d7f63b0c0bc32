package offsitecmd

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/internal/remedy"
	"holdfast/offsite/destination"
)

func stopCommand(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use: "stop [ADDRESS|NAME|ID]", Short: "interrupt the runs, as before unmounting a copy's disk", Args: cli.Between(0, 1),
		Long: "Interrupts the off-site runs of all vaults, and returns when they have let go of\n" +
			"their disks. What they have copied stays. The next backup, commit of a gateway\n" +
			"or hourly check resumes them. Given a copy, it interrupts only the runs of the\n" +
			"vaults that have it; one run serves all the copies of its vault.",
		Example: "  holdfast offsite stop\n  holdfast offsite stop /media/usb-monday",
		RunE: func(c *cobra.Command, args []string) error {
			if a.CheckOnly {
				return cli.ErrChecked
			}
			running, err := runsFor(args)
			if err != nil {
				return err
			}
			stopped, err := unattended.StopRuns(c.Context(), a, running, 0)
			if err == nil && !stopped {
				a.Say("no off-site run is at work")
			}
			return err
		},
	}
}

// runsFor returns the vaults that have a run, and the copy that an argument names, if there is one.
func runsFor(args []string) (running []destination.Book, _ error) {
	h, err := cli.Home()
	if err != nil {
		return nil, err
	}
	if len(args) == 0 {
		return destination.Running(h), nil
	}
	if _, err := named(destination.KnownIn(h), args[0]); err != nil {
		return nil, err
	}
	for _, book := range destination.Running(h) {
		records, _ := book.List() // one that cannot be read has no runs
		if _, err := named(records, args[0]); err == nil {
			running = append(running, book)
		}
	}
	return running, nil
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
	return exit.WithRemedy(cause, exit.Failed, remedy.Stepf("the copy is not complete yet; to go on with it: %v", remedy.Command{"offsite", "run"}))
}

// uploadLimit returns the limit for one copy; 0 is the copy's own. The limit of a backup never raises that.
func (r *running) uploadLimit(record destination.Record) int64 {
	if r.background && record.Upload > 0 {
		return min(int64(r.upload), record.Upload)
	}
	return int64(r.upload)
}
