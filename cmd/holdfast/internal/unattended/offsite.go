package unattended

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/internal/alarm/health"
	"holdfast/internal/format/prose"
	"holdfast/internal/vault/offsite/destination"
)

// UpdateOffsite runs holdfast offsite run for the vault of a name, if it has a copy, and reports whether that has failed,
// or was stopped by another command.
// A failure is only a warning here: the run has recorded it, and status and the routes tell of it. When ctx ends,
// the next run goes on from there.
func UpdateOffsite(ctx context.Context, a *cli.App, name string) (failed, stopped bool) {
	h, err := cli.Home()
	if err != nil || ctx.Err() != nil || !destination.Any(h, name) {
		return false, false
	}
	err = runAutomatic(ctx, a, "offsite", "run", "--vault", name)
	stopped = errors.Is(err, destination.ErrStopped)
	if stopped || errors.Is(ctx.Err(), context.DeadlineExceeded) {
		a.Say("the off-site copy is not complete yet; the next run goes on with it")
	}
	if err == nil || stopped || ctx.Err() != nil {
		return false, stopped
	}
	if next := exit.PlanOf(err); next.Has(health.SeeBranch) {
		a.Warn("the off-site copy %v; %s", err, next)
		return true, false
	}
	a.Warn("the off-site copy was not updated: %v", err)
	return true, false
}

// runAutomatic runs a command line that asks no question and prints no results.
func runAutomatic(ctx context.Context, a *cli.App, args ...string) error {
	inner := a.Inner(strings.NewReader(""), args, false)
	inner.Hints, inner.Automatic = &cli.HintFlags{}, true
	root := a.Tree(inner)
	inner.JSON, inner.Quiet = a.JSON, a.Quiet
	inner.DiscardResults()
	root.SetArgs(args)
	return root.ExecuteContext(ctx)
}

// AddAsked tries to add a copy that a gateway was asked for, and leaves the copying to the next run. It notes its failure.
func AddAsked(ctx context.Context, a *cli.App, name string, book destination.Book, asked destination.Asked) error {
	args := []string{"offsite", "add", "--vault", name, "--yes", "--no-copy"}
	if asked.KeyFile != "" {
		args = append(args, "--key-file", asked.KeyFile)
	}
	if asked.NoLocks {
		args = append(args, "--no-locks")
	}
	err := runAutomatic(ctx, a, append(args, "--", cmp.Or(asked.Line, asked.Address.String()))...)
	if err == nil {
		return book.Settle(asked.Address)
	}
	return errors.Join(err, NoteNotAdded(book, err))
}

// NoteNotAdded gives the alarm about a copy that is still to be added its cause.
func NoteNotAdded(book destination.Book, cause error) error {
	const maxCause = 400
	asked, found, err := book.Asked()
	if !found {
		return err
	}
	asked.Failure = prose.Cut(prose.OneLine(cause.Error()), maxCause)
	return book.Ask(asked)
}
