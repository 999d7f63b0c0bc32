package offsitecmd

import (
	"context"
	"errors"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/health"
	"holdfast/offsite/destination"
)

// Update does the work of holdfast offsite run for the vault of a name, if it has a copy, and reports whether that has failed,
// or was stopped by another command.
// A failure is only a warning here: the run has recorded it, and status and the routes tell of it. When ctx ends,
// the next run goes on from there.
func Update(ctx context.Context, a *cli.App, name string) (failed, stopped bool) {
	h, err := cli.Home()
	if err != nil || ctx.Err() != nil || !destination.Any(h, name) {
		return false, false
	}
	r := &running{App: automatic(a, name)}
	err = r.Advised(ctx, "offsite run", r.all(ctx, nil))
	stopped = errors.Is(err, destination.ErrStopped)
	if stopped || errors.Is(ctx.Err(), context.DeadlineExceeded) {
		a.Say("the off-site copy is not complete yet; the next run goes on with it")
	}
	if err == nil || stopped || ctx.Err() != nil {
		return false, stopped
	}
	if next := exit.PlanOf(err); next.Has(health.SeeBranch) {
		a.WarnAs(messages.WarnCopyBehind, "the off-site copy %v; %v", err, next)
		return true, false
	}
	a.WarnAs(messages.WarnCopyBehind, "the off-site copy was not updated: %v", err)
	return true, false
}

// automatic returns the app for work that asks no question and prints no results.
func automatic(a *cli.App, name string) *cli.App {
	step := a.ForStep(name)
	step.Hints, step.Automatic = a.Hints.Apart(), true
	step.DiscardResults()
	return step
}
