package health

import (
	"slices"

	"holdfast/health/situation"
	"holdfast/internal/concern"
	"holdfast/internal/remedy"
	"holdfast/vault/status"
)

// This file holds the rule that no concern advises a change while the vault lacks the quorum for it.

// LacksQuorum reports whether too few members answer for an ordinary change.
func (f Facts) LacksQuorum() bool { return f.hasData() && !f.Status.HasQuorum() }

// HasStopped reports whether silent operators cost a vault in use its quorum, while all its data can be read.
func (f Facts) HasStopped() bool {
	readable := []status.Verdict{status.VerdictMissing, status.VerdictReduced, status.VerdictNoBackups, status.VerdictUnknown}
	isOnDisks := f.Store.Alone || f.Store.Elsewhere
	isInUse := !isOnDisks && f.Moves.Folder == ""
	lacksVoters := !f.Status.Voters.Accept() && f.Status.Next(f.Standing).Kind == status.StepBringBack
	return slices.Contains(readable, f.Verdict()) && isInUse && lacksVoters
}

// withoutIdleChanges leaves out the notes that only propose a change, until one can pass.
func (f Facts) withoutIdleChanges(all []concern.Concern) []concern.Concern {
	proposals := []concern.Kind{ChangeDue, ReplacementsSpent, GrowthWaits, LongPastOff, ObjectsExposed}
	return slices.DeleteFunc(all, func(c concern.Concern) bool { return f.LacksQuorum() && slices.Contains(proposals, c.Kind) })
}

// quorumFirst takes the place of a change that cannot pass now.
func quorumFirst() remedy.Remedy {
	return remedy.Remedy{
		Kind: situation.KindOf(status.StepRetry), Command: remedy.Command{"status"},
		Text: "the vault lacks the quorum for any change; " + remedy.Here + " says what to do first",
	}
}
