package status

import (
	"context"
	"slices"
	"sync"

	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/p2p/shardrpc"
	"holdfast/vault/holders"
)

// This file holds the rule for a holder that answers the verb audit and refuses reads. Members audit by reading,
// so they rate it like one that is down, with no shard missing. Only a read tells it from one that has come back.
//
// SPEC: A holder that members do not find serving must also let 16 samples be read, or none of its shards counts.

// readSamples notes in the rolls of such holders why a read has failed.
func (insp *Inspector) readSamples(ctx context.Context, rolls []roll, reports []ledger.AuditReport) error {
	turns := make(chan struct{}, rollAtOnce)
	var group sync.WaitGroup
	for i := range rolls {
		r := &rolls[i]
		h, _ := holders.Audited(reports, r.node, insp.holders.MinAuditors())
		if r.err != nil || h.State == ledger.HolderOK || h.State == ledger.HolderDraining {
			continue
		}
		turns <- struct{}{}
		group.Go(func() {
			defer func() { <-turns }()
			limited, cancel := context.WithTimeout(ctx, listLimit)
			defer cancel()
			r.err = holders.ReadGroups(limited, insp.Holder(r.node), r.provedSamples())
		})
	}
	group.Wait()
	return ctx.Err()
}

// provedSamples returns the first StatusSamples challenges that a holder has passed.
func (r roll) provedSamples() []shardrpc.Challenge {
	missing := r.admitted()
	proved := slices.DeleteFunc(slices.Clone(r.challenges[:r.asked-r.skipped]), func(c shardrpc.Challenge) bool { return missing[custody.Shard(c.Ref)] })
	return proved[:min(len(proved), StatusSamples)]
}
