package upkeep

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/members"
	"holdfast/node/repair"
	"holdfast/placement"
)

// followPartial notes which stewards ignore partial drains. It drops the offers from a view where their shards would be
// copied in vain: too few members would count the move, or the holder would have to keep its copy.
func (s *survey) followPartial(v *repair.View, chain ledger.Chain) {
	charter, ignores := chain.Current(), map[ident.PublicKey]bool{}
	for _, n := range s.up() {
		if m, isMember := charter.MemberByNode(n.Certificate.Node); isMember {
			ignores[m.Operator] = !n.KnowsPartial
		}
	}
	for i, one := range v.Stewards {
		v.Stewards[i].IgnoresPartial = ignores[one.Operator]
	}
	able := slices.DeleteFunc(slices.Clone(v.Stewards), func(one repair.Steward) bool { return !one.Alive || one.IgnoresPartial })
	if len(able) < charter.Quorum() || chain.SeatedStrangers() {
		v.Partial = nil
	}
}

// confirmHandovers drops the tasks for offered shards whose segments the members do not place as this one does.
func (s *survey) confirmHandovers(ctx context.Context, in seen, tasks []repair.Task) []repair.Task {
	var kept, offered []repair.Task
	most := 1
	for _, t := range tasks {
		if t.Offered {
			offered, most = append(offered, t), max(most, t.Segment.Code.N)
		} else {
			kept = append(kept, t)
		}
	}
	charter := in.chain.Current()
	// Repairs wait for this, so one limit holds for all questions. The other offers wait for the next plan.
	ctx, cancel := context.WithTimeout(ctx, electLimit)
	defer cancel()
	for some := range slices.Chunk(offered, ledger.MaxNames/most) {
		if ctx.Err() != nil {
			break
		}
		answers := s.askHolders(ctx, charter, some)
		for _, t := range some {
			var own []ident.PublicKey
			for _, h := range t.Segment.Held {
				own = append(own, in.custody.Holders()[h].Node)
			}
			confirmed, disputed := placement.HandoverAgreement(own, append(answers[t.Segment.CID], own), charter.Quorum())
			if waits := s.disputes.waits(segmentOf{charter.ID(), t.Segment.CID}, disputed, s.Now()); confirmed && !waits {
				kept = append(kept, t)
			}
		}
	}
	return kept
}

// askHolders returns which holders each other member names for the segments of some tasks.
func (s *survey) askHolders(ctx context.Context, charter ledger.Charter, tasks []repair.Task) map[ident.CID][][]ident.PublicKey {
	var names []ledger.ShardName
	for _, t := range tasks {
		for row := range t.Segment.Held {
			names = append(names, ledger.ShardName{Segment: t.Segment.CID, Index: int64(row)})
		}
	}
	all := map[ident.CID][][]ident.PublicKey{}
	for _, a := range members.AskAll(ctx, s.others(charter), func(ctx context.Context, m ledger.Member) ([]ledger.PlacedShard, error) {
		return s.placesOf(ctx, charter, m, names), nil
	}) {
		named := map[ident.CID][]ident.PublicKey{}
		for _, at := range a.Value {
			named[at.Segment] = append(named[at.Segment], at.Node)
		}
		for segment, holders := range named {
			all[segment] = append(all[segment], holders)
		}
	}
	return all
}

// disputes remembers since when a member names other holders for a segment. The zero value is ready for use.
type disputes struct {
	mu    sync.Mutex
	since map[segmentOf]time.Time
	swept time.Time
}

// waits reports whether a dispute still holds a segment back. After ledger.OldestLater no other member can come to
// count the receipt by itself, so a liar only delays.
//
// SPEC: If a member names others, it waits up to an hour.
func (d *disputes) waits(at segmentOf, disputed bool, now time.Time) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.since == nil {
		d.since = map[segmentOf]time.Time{}
	}
	if now.Sub(d.swept).Abs() > ledger.OldestLater {
		d.swept = now
		maps.DeleteFunc(d.since, func(_ segmentOf, since time.Time) bool { return now.Sub(since).Abs() > 3*ledger.OldestLater })
	}
	if !disputed {
		delete(d.since, at)
		return false
	}
	if d.since[at].IsZero() {
		d.since[at] = now
	}
	return now.Sub(d.since[at]) < ledger.OldestLater
}
