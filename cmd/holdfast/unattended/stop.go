package unattended

import (
	"context"
	"errors"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/remedy"
	"holdfast/offsite/destination"
	"holdfast/vault/local"
)

// ShortRun is how long a run gets to finish before its store stops. So a small backup still reaches its copy.
const ShortRun = 10 * time.Second

// SayStarted tells a person at a terminal of an off-site run that was not asked for.
func SayStarted(a *cli.App, when string) {
	if cli.Terminal(a.Err) {
		a.Say("updating the off-site copy %s; to interrupt that: %v", when, remedy.Command{"offsite", "stop"})
	}
}

// StopOffsite interrupts the off-site runs of all vaults that have not ended within a grace period. It reports whether
// it has interrupted any.
func StopOffsite(ctx context.Context, a *cli.App, grace time.Duration) (stopped bool, _ error) {
	h, err := cli.Home()
	if err != nil {
		return false, err
	}
	return StopRuns(ctx, a, destination.Running(h), grace)
}

// StopRuns is StopOffsite for some vaults that have a run.
func StopRuns(ctx context.Context, a *cli.App, running []destination.Book, grace time.Duration) (stopped bool, _ error) {
	finishing, endGrace := context.WithTimeout(ctx, grace)
	defer endGrace()
	stopping, cancel := context.WithTimeout(ctx, grace+local.DefaultWait)
	defer cancel()
	if len(running) > 0 && grace > 0 && cli.Terminal(a.Err) {
		a.Say("giving the off-site run %s to finish", grace)
	}
	for _, book := range running {
		if book.Await(finishing) {
			continue
		}
		switch err := book.Stop(stopping); {
		case ctx.Err() != nil:
			return false, ctx.Err()
		case errors.Is(err, destination.ErrBusy):
			return false, exit.WithHint(errors.New("an off-site run does not stop"), exit.Busy,
				"its disk may hang, or an older program has started it; end that holdfast process, and run the command again")
		case err != nil:
			return false, err
		}
		stopped = true
	}
	if stopped {
		a.Say("the off-site run was interrupted; it resumes after the next backup, or with: %v", remedy.Command{"offsite", "run"})
	}
	return stopped, nil
}
