package drain

import (
	"maps"
	"slices"
	"time"

	"holdfast/ledger"
	"holdfast/node/catchup"
)

// This file holds the rule by which a node outlasts its membership. Where more than f members have
// left, only they may know of releases and moved shards, and the new ones fetch those later.
//
// SPEC: After replacing most members, keep the former ones running for an hour, so that the new ones
// learn of deletions and moved shards.

const handoverTime = time.Hour

// handsOver reports whether some vault's new members may still need this node's ledger. The hour
// counts from first sight, since a charter can come into force long after its date.
func (d *Drainer) handsOver(vaults []VaultStatus) bool {
	now := d.Now()
	asked := now.Add(-catchup.FormerFor)
	if d.Doubt() != nil {
		asked = time.Time{} // any charter may be recent
	}
	for _, v := range vaults {
		if v.chain.IsZero() {
			continue
		}
		former := v.chain.Former(asked)
		since, known := d.replaced[v.id]
		switch {
		case !slices.ContainsFunc(former, func(m ledger.Member) bool { return m.Node == d.Keys.Cert.Node }):
			delete(d.replaced, v.id)
		case !known || since.After(now):
			d.replaced[v.id] = now
		}
	}
	return slices.ContainsFunc(slices.Collect(maps.Values(d.replaced)), func(since time.Time) bool { return now.Sub(since) < handoverTime })
}

// shown is what the operator is told: a drain is not over while the node hands a ledger over.
func (s *Status) shown() *Status {
	if !s.Done || !s.handsOver {
		return s
	}
	open := *s
	open.Done, open.Receipt = false, ""
	open.Waits = "this node was replaced as a member; keep it running for up to an hour, while the new members fetch its records"
	return &open
}
