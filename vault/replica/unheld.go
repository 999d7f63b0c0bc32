package replica

import (
	"context"
	"errors"
	"sync"

	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/p2p/shardrpc"
)

// This file holds the rule of when an interrupted snapshot is not offered again. Holders let go of its
// shards once its receipts have ended. Members judge that by their clocks, and vote also while these
// are in doubt: set back, they would certify a snapshot without its shards.

var errUnheld = errors.New("its holders no longer confirm enough shards")

// held reports whether holders confirm k shards of each segment that a snapshot introduces. Once one of
// them says that it lacks a shard, they have to confirm the margin that members demand.
func (rep *Replica) held(ctx context.Context, e ledger.Entry, body []byte) bool {
	eff, err := ledger.ReadEffect(rep.charter, e, body)
	if err != nil {
		return true // members refuse it
	}
	confirmed, denied := rep.confirmShards(ctx, eff)
	away := 0
	if denied {
		away = rep.charter.Away()
	}
	for _, s := range eff.Segments {
		if ledger.Left(confirmed[s.CID], away) < s.Descriptor.Code().K {
			return false
		}
	}
	return true
}

// confirmShards asks an entry's holders, and counts the shards that they have by segment and operator.
func (rep *Replica) confirmShards(ctx context.Context, eff ledger.Effect) (confirmed map[ident.CID]map[ident.PublicKey]int, denied bool) {
	confirmed = map[ident.CID]map[ident.PublicKey]int{}
	placed := map[int][]shardrpc.Ref{}
	for _, s := range eff.Segments {
		confirmed[s.CID] = map[ident.PublicKey]int{}
		for i, row := range s.Placement {
			if row != ledger.Nowhere {
				placed[int(row)] = append(placed[int(row)], shardrpc.Ref{Segment: s.CID, Index: i})
			}
		}
	}
	ctx, cancel := pace.Within(ctx, poll.AskLimit)
	defer cancel()
	var mu sync.Mutex
	var group sync.WaitGroup
	for row, refs := range placed {
		c := eff.Holders[row]
		holder := rep.Holder(c.Node)
		group.Go(func() {
			has, err := holder.Has(ctx, refs)
			if err != nil || len(has) != len(refs) {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			for i, ref := range refs {
				if denied = denied || !has[i]; has[i] {
					confirmed[ref.Segment][c.Operator]++
				}
			}
		})
	}
	group.Wait()
	return confirmed, denied
}

// freeFloor returns the highest floor of a lane, below the attempts that wait for clocks, that members named at the last
// Sync. An earlier run may have proposed an entry up to there, where another entry would be evidence.
func (rep *Replica) freeFloor(lane ident.PublicKey) (highest int64) {
	for _, a := range rep.heard {
		if floor := a.Value.Lane(lane).Floor; a.Err == nil && floor < ledger.FreeAttempts {
			highest = max(highest, floor)
		}
	}
	return highest
}
