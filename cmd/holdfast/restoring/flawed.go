package restoring

import (
	"context"
	"errors"
	"fmt"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/vault/catalog"
	"holdfast/vault/restore"
)

// This file words the end of a command for which latest has a torn database or a missing disk.

var (
	errLacks = errors.New("a source was empty when the latest snapshot was made, or its disk was missing")
	errTorn  = errors.New("the latest snapshot has a database that may be torn")
	errLoss  = errors.New("the latest snapshot was made after a sudden loss of data")
)

func errorOf(f catalog.Flaw) error {
	switch {
	case f.Kind == catalog.TornDatabase:
		return errTorn
	case f.Kind == catalog.MissingDisk, f.Loss.Emptied:
		return errLacks
	default:
		return errLoss
	}
}

// FlawedError ends a restore of which only such places are in doubt.
type FlawedError struct {
	Flawed []restore.Flawed
	// RestIsWhole says that nothing else has gone wrong.
	RestIsWhole bool
}

func (e *FlawedError) Error() string { return "restored, but " + e.Unwrap().Error() }

func (e *FlawedError) Unwrap() error { return errorOf(e.Flawed[0].Flaw) }

func errFlawed(out restore.Outcome) error {
	e := &FlawedError{Flawed: out.Flawed}
	out.Flawed = nil
	e.RestIsWhole = out.Verdict() == restore.Whole
	return exit.WithHint(e, exit.Unread, "for that part, restore a snapshot by its ID: the sound one that the warning names, or the latest all the same")
}

// tellHeldBack names the places that were not touched.
func (r *Restoring) tellHeldBack(out restore.Outcome) {
	for _, f := range out.Flawed {
		if f.Left {
			r.Warn("%s stays as it is, because %v", cli.FileName(f.Places[0]), errorOf(f.Flaw))
		}
	}
}

// Refused is the end of a command that writes nothing, because the latest snapshot has a flaw.
func Refused(ctx context.Context, e catalog.Examiner, snap catalog.Snapshot, f catalog.Flaw) error {
	hint := fmt.Sprintf("to get it all the same, name %.8s in place of latest", snap.ID())
	if sound := e.LastSound(ctx, snap, f); sound.Open {
		hint = fmt.Sprintf("name the last sound snapshot, %.8s, in place of latest; or %.8s to get it all the same", sound.ID(), snap.ID())
	}
	return exit.WithHint(fmt.Errorf("nothing was written, because %w", errorOf(f)), exit.Unread, hint)
}
