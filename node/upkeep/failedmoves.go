package upkeep

import (
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/repair"
)

// This file holds the rule of what follows when a shard cannot be copied from a removed holder. That holder may be dead
// although this member's audits do not say so: they take a minute to time out, and a new member's first may precede its ledger.
//
// SPEC: A failure to copy from a removed holder starts one more audit under the same rules.
// If that holder is found silent, the segment is rebuilt without a pause.

// reviewFailedMoves applies that rule to a vault.
func (w *Steward) reviewFailedMoves(charter ledger.Charter, v *repair.View) {
	isSilent := map[ident.PublicKey]bool{} // of the removed holders
	for h, holder := range v.Custody.Holders() {
		if c := v.Condition(h); c.Removed {
			isSilent[holder.Node] = c.Silent > 0
		}
	}
	if isDue := w.endPausesOfMoves(charter, isSilent); isDue && w.audit != nil {
		w.audit(charter.ID())
	}
}

// endPausesOfMoves ends those whose source is silent, and reports whether an audit is due because of another.
func (w *Steward) endPausesOfMoves(charter ledger.Charter, isSilent map[ident.PublicKey]bool) (auditIsDue bool) {
	vault, rules := charter.ID(), charter.CID()
	w.mu.Lock()
	defer w.mu.Unlock()
	for at, sources := range w.failedMoves {
		for _, from := range sources {
			switch silent, isRemoved := isSilent[from.Node]; {
			case at.vault != vault, !isRemoved:
			case silent:
				delete(w.segmentBackoff, at)
				delete(w.failedMoves, at)
			case w.auditedUnder[vault] != rules:
				w.auditedUnder[vault], auditIsDue = rules, true
			}
		}
	}
	return auditIsDue
}
