package situation

import (
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/replica"
)

// This file holds the way on for a store whose disks were set back, while this machine or a friend's node was not.

// FillFromCopy is the remedy that makes a new vault from an off-site copy, in the same store.
const FillFromCopy = remedy.Kind("fill_from_copy")

const causeSetBack = "the store's disks seem to be set back to an older state"

// Heard adds what a sync has shown. Seats that were set back show less than this machine has seen, and stop voting
// once they see a vote that they have forgotten.
func (s Store) Heard(voters replica.Voters, standing poll.Standing) Store {
	beyondRescue := len(voters.Lost) > 0 && voters.Members-len(voters.Lost) < ledger.RescueQuorum(voters.Members)
	showsLess := len(standing.Older) > 0 && len(standing.Silent) == 0
	if looksOld := beyondRescue || showsLess; looksOld && len(s.Folders) > 0 && !s.HasFault() {
		s.newerIn = s.newestCopy()
	}
	return s
}

// IsBehindCopy reports whether Heard has found the store set back, and an off-site copy may have what it lacks.
func (s Store) IsBehindCopy() bool { return s.newerIn != "" }

// fromCopy is the one way on for such a store: its vault takes no more backups, and cannot be healed.
func (s Store) fromCopy() remedy.Plan {
	return remedy.Plan{{
		Kind: FillFromCopy, Text: "unless you still have the newer disks, fill a new vault from the off-site copy",
		Command: remedy.Command{"vault", "move", "--again", "--from-offsite", s.newerIn},
	}}
}
