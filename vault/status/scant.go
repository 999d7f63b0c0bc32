package status

import (
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
)

// This file holds the rules of when all that a holder has counts as lost for a status, or is
// taken off the margin, although it answers.
//
// SPEC: If a holder fails more than a quarter of the samples that `status` takes, and at least two, all that it
// has not proved counts as lost there.
// A few random groups stand for all others, so it is unknown which of the rest such a holder has.

// scantPart is the part of the groups that a holder must not fail to show: one in so many.
const scantPart = 4

// scant reports whether a holder has shown too little of what its inventory lists. One
// failure is an accident; one that was asked for every shard is only doubted.
func (r roll) scant() bool {
	return r.err == nil && r.unshown > 1 && scantPart*r.unshown > r.proved+r.unshown && r.sampled()
}

// sampled reports whether a holder has answered for only some of its shards.
func (r roll) sampled() bool { return int64(r.asked-r.skipped) < r.shards }

// hasFailed reports whether f+1 members have found that a node has failed as a whole.
func (insp *Inspector) hasFailed(reports []ledger.AuditReport, node ident.PublicKey) bool {
	return ledger.HasFailed(reports, node, len(insp.Charter().Members))
}

// doubted reports whether a holder that has not failed as a whole could not show something
// that its inventory lists, now or to the members, who know of so many missing shards. Then
// it is unknown which of the bytes that it was not asked for it has, even after a sample of
// every shard. A skipped sample counts too: a holder can claim to be
// busy whenever it is asked for what it has lost.
func (r roll) doubted(known int64) bool {
	if r.err != nil {
		return false
	}
	if r.partial && r.sampled() { // samples may miss what is on the volume that it lacks
		return true
	}
	return r.unshown+r.skipped > 0 || known > int64(len(distinct(r.missing)))
}

// admitted are the shards that a holder's inventory says it does not have.
func (r roll) admitted() map[custody.Shard]bool {
	all := make(map[custody.Shard]bool, len(r.missing))
	for _, shard := range r.missing {
		all[shard] = true
	}
	return all
}
