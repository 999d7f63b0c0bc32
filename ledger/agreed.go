package ledger

import "holdfast/internal/ident"

// This file holds the rule of how many members have to find that a holder has failed as a
// whole, before what it has not proved since counts as lost.
//
// SPEC: Failure counts if max(f+1, min(2, n-1), 1) members report it.

// Agreeing returns how many of a vault's members have to say the same of a holder: f+1,
// and two where at least two others than the holder can.
func Agreeing(members int) int { return max(Faults(members)+1, min(2, members-1), 1) }

// HasFailed reports whether so many of a vault's members find that a node has failed as a
// whole. A caller who is a member adds its own report; each member counts once.
func HasFailed(reports []AuditReport, node ident.PublicKey, members int) bool {
	agree := map[ident.PublicKey]bool{}
	for _, r := range reports {
		if h, ok := r.Holder(node); ok && h.Failed > 0 {
			agree[r.Operator] = true
		}
	}
	return len(agree) >= Agreeing(members)
}
