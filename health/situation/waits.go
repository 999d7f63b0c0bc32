package situation

import (
	"holdfast/internal/prose"
	"holdfast/ledger"
)

// This file holds the exception that goes with every waiting time of a vault in a store of one's own.

// KitSkips says that the waiting times do not bind the kit. Where strict holds are allowed, the retention does.
func KitSkips(strictHolds bool) string {
	return "the kit skips the waiting times with --now, on the store's machine" + prose.Mark(strictHolds, "; only the retention and strict holds bind it")
}

// SkippedWaits is KitSkips for a vault to which that applies, and otherwise empty.
//
// SPEC: Whatever names a waiting time of a vault that is all in one store, and has no guardians, says that the kit skips it.
func SkippedWaits(ch ledger.Charter) string {
	return prose.Mark(len(ch.Guardians) == 0 && IsOneStore(ch), KitSkips(ch.StrictHolds > 0))
}
