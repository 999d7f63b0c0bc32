package offsitecmd

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/cmd/holdfast/fromcopy"
	"holdfast/health"
	"holdfast/internal/remedy"
	"holdfast/offsite"
	"holdfast/offsite/destination"
)

// This file holds what a check does about the copies that this machine keeps up.

// ownCopies returns those of the vaults that are checked.
func (k *checking) ownCopies() []offsite.Own {
	isMeant := k.isMeant()
	return slices.DeleteFunc(fromcopy.OwnCopies(k.App), func(own offsite.Own) bool { return !isMeant(own.Record.Vault) })
}

// noteFindings writes them into the records. It returns the next step for a copy of this machine that has
// failed the check, and nil if there is none.
func (k *checking) noteFindings(ctx context.Context, all []offsite.Own, f offsite.Findings) (next remedy.Plan) {
	for _, own := range all {
		if k.hasPassed(own, f) {
			continue
		}
		r, err := offsite.NoteCheck(ctx, own.Config, own.Record, f)
		switch {
		case errors.Is(err, destination.ErrUnknown):
			continue
		case errors.Is(err, offsite.ErrChanged), errors.Is(err, destination.ErrBusy):
			next = verifyOwn(own, "a run was updating the copy, so these findings may be false; when it has ended, settle that with")
		case err != nil:
			k.Warn("this machine could not note the findings, so its status may still count the copy: %v", err)
			next = verifyOwn(own, "to repair the copy")
		case k.wantsLocksOf(r):
			next = remedy.Plan{{Text: "this copy was added without locks, so add --no-locks to the same command"}}
		default:
			next = nextForOwn(own, r)
		}
	}
	return next
}

func (k *checking) hasPassed(own offsite.Own, f offsite.Findings) bool {
	return slices.ContainsFunc(f.Reports, func(r offsite.Report) bool {
		return r.Vault == own.Record.Vault && len(k.troubles(r, k.Clock())) == 0
	})
}

// wantsLocksOf reports whether the check has looked for locks that a copy without harm was never given.
func (k *checking) wantsLocksOf(r destination.Record) bool {
	isUnharmed := r.Harm == destination.Harm{} && !r.IsGone()
	return isUnharmed && k.copy.Locked && !r.Locked
}

func nextForOwn(own offsite.Own, r destination.Record) remedy.Plan {
	switch {
	case r.IsGone() && r.Address.IsFolder():
		return remedy.Plan{health.HintCopyAnew(r)}
	case r.IsGone(), !r.IsComplete(): // the check's own hint fits
		return nil
	case r.Harm == destination.Harm{}:
		return verifyOwn(own, "to update and verify the copy")
	}
	plan := health.NextForHarm(r)
	for i, step := range plan {
		if step.Command != nil {
			plan[i].Command = append(step.Command, vaultFlag(own)...)
		}
	}
	return plan
}

func verifyOwn(own offsite.Own, why string) remedy.Plan {
	command := remedy.Command{"offsite", "run", "--verify", fmt.Sprintf("%.*s", shortID, own.Record.ID)}
	return remedy.Plan{{Kind: health.VerifyCopy, Text: why, Command: append(command, vaultFlag(own)...)}}
}

// vaultFlag names the copy's vault, if this machine has several.
func vaultFlag(own offsite.Own) []string {
	if names, _ := own.Config.Home.Names(); len(names) > 1 { // they have just been read
		return []string{"--vault", own.Config.Profile.Name}
	}
	return nil
}
