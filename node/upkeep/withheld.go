package upkeep

import (
	"cmp"
	"context"
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/node/audit"
	"holdfast/node/findings"
	"holdfast/node/members"
	"holdfast/node/volume"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/shardrpc"
)

// This file holds what a steward makes of shards that it could not read.
//
// SPEC: are moved, or rebuilt if copying fails for a tenth of the grace.
// That is for shards that have to leave their holder in any case. Of a holder that stays, a shard is lost only if
// as many members as it takes for a silent holder could not read it either.

// copyPart is what part of repair_after a copy is tried.
const copyPart = 10

// stillThere lists those of the shards that the ledger still places with that holder.
func stillThere(m *custody.Map, shards []findings.ShardAt) []findings.ShardAt {
	return slices.DeleteFunc(shards, func(at findings.ShardAt) bool { return !audit.Holds(m, at.Node, custody.Shard(at.Ref)) })
}

// missing makes a view's list of missing shards: what holders have lost by their own word,
// these, and what the holders that have failed as a whole have not proved since.
func (in seen) missing(withheld []findings.ShardAt, failed map[ident.PublicKey]bool) func(segment ident.CID) []int {
	rows := map[ident.CID][]int{}
	for _, at := range withheld {
		rows[at.Ref.Segment] = append(rows[at.Ref.Segment], at.Ref.Index)
	}
	return func(segment ident.CID) []int {
		return slices.Concat(in.audited.Lost(in.custody, segment), rows[segment], in.audited.Unproved(in.custody, segment, failed))
	}
}

// unproved makes a view's list of the shards that these failed holders may still have.
func (in seen) unproved(failed map[ident.PublicKey]bool) func(segment ident.CID) []int {
	return func(segment ident.CID) []int {
		lost := in.audited.Lost(in.custody, segment)
		return slices.DeleteFunc(in.audited.Unproved(in.custody, segment, failed), func(row int) bool { return slices.Contains(lost, row) })
	}
}

// failures are the holders that have failed in this node's own view.
func (in seen) failures() map[ident.PublicKey]bool {
	all := map[ident.PublicKey]bool{}
	for node := range in.audited.Failed {
		all[node] = true
	}
	return all
}

// withheld lists the rows of a segment that this node has tried to copy for long enough, or
// that are with a holder that is shut.
func (s *survey) withheld(in seen, segment ident.CID, shut map[ident.PublicKey]bool) (rows []int) {
	found, _ := in.custody.Find(segment)
	for row, h := range found.Held {
		if h == custody.Nowhere {
			continue
		}
		at := findings.ShardAt{Vault: in.chain.ID(), Node: in.custody.Holders()[h].Node, Ref: shardrpc.Ref{Segment: segment, Index: row}}
		if shut[at.Node] || s.Reads.withheld(at, s.Rules.After/copyPart) {
			rows = append(rows, row)
		}
	}
	return rows
}

// steadyFactor is for how many times repair_after the same shards are asked about first.
const steadyFactor = 8

// toAsk chooses the unread shards that one survey asks about. Members take in few at a time, each
// when it has room, and would never try the same ones of a long list. So the first half stays the same
// until it is agreed on, or the order changes. The second half is drawn at random.
func (s *survey) toAsk(in seen) []findings.ShardAt {
	agreed := s.Takeover.AgreedOn(in.chain.ID()).Withheld
	period := ledger.Millis(s.Now()) / max(steadyFactor*s.Rules.After.Milliseconds(), 1)
	order := rand.NewPCG(uint64(period), 0).Uint64()
	rank := func(at findings.ShardAt) uint64 {
		digest := at.Ref.Segment.Hash()
		return binary.BigEndian.Uint64(digest[:]) ^ order
	}
	var some, rest []findings.ShardAt
	for _, at := range in.unread {
		if _, known := agreed[at]; known {
			rest = append(rest, at)
		} else {
			some = append(some, at)
		}
	}
	slices.SortFunc(some, func(a, b findings.ShardAt) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), a.Ref.Index-b.Ref.Index)
	})
	steady := min(len(some), ledgerrpc.MaxUnread/2)
	some = append(some, rest...)
	rest = some[steady:]
	rand.Shuffle(len(rest), func(i, j int) { rest[i], rest[j] = rest[j], rest[i] })
	return some[:min(len(some), ledgerrpc.MaxUnread)]
}

// withheldByAll returns those of the shards that this node could not read which others could
// not read either, and those that more than f others read. Asking makes them try.
func (s *survey) withheldByAll(ctx context.Context, in seen) (agreed, served []findings.ShardAt) {
	some := s.toAsk(in)
	if len(some) == 0 {
		return nil, nil
	}
	charter, answers := in.chain.Current(), s.askUnread(ctx, in, some)
	for i, at := range some {
		seen, reads := []ledger.Sighting{{Operator: s.Keys.Cert.Operator, Silent: s.Rules.After}}, 0
		for _, a := range answers {
			switch a.Value[i] {
			case ledgerrpc.Reads:
				seen, reads = append(seen, ledger.Sighting{Operator: a.Member.Operator}), reads+1
			case ledgerrpc.Withheld:
				seen = append(seen, ledger.Sighting{Operator: a.Member.Operator, Silent: s.Rules.After})
			}
		}
		if found := charter.Silence(in.operatorOf(at), seen); found.For > 0 && !found.Unconfirmed {
			agreed = append(agreed, at)
			s.Log.Warn("rebuilding a shard: its holder answers but serves it to no member", "vault", at.Vault.String(), "node", at.Node.String(), "shard", at.Ref.String())
		} else if reads > charter.Faults() {
			served = append(served, at)
		}
	}
	return agreed, served
}

// operatorOf returns under which operator a shard is held; zero if nobody holds it. Others may have
// certified its node too.
func (in seen) operatorOf(at findings.ShardAt) ident.PublicKey {
	s, _ := in.custody.Find(at.Ref.Segment)
	if at.Ref.Index >= len(s.Held) || s.Held[at.Ref.Index] == custody.Nowhere {
		return ident.PublicKey{}
	}
	return in.custody.Holders()[s.Held[at.Ref.Index]].Operator
}

// placedAt returns the time of the newest receipt that this node counts for each shard, in ms; 0 for
// a shard that has never moved.
func (s *survey) placedAt(ctx context.Context, in seen, shards []findings.ShardAt) (times []int64, err error) {
	times = make([]int64, len(shards))
	return times, s.Volume.Use(ctx, func(p *volume.Stores) error {
		for i, at := range shards {
			later, err := p.Member.Placements(at.Vault, []ident.CID{at.Ref.Segment})
			if err != nil {
				return err
			}
			names := func(r ledger.ReceiptShard) bool { return r.Segment == at.Ref.Segment && int(r.Index) == at.Ref.Index }
			for _, l := range later {
				if r, _, err := in.chain.VerifyCounted(l); err == nil && slices.ContainsFunc(r.Shards, names) {
					times[i] = max(times[i], r.Time)
				}
			}
		}
		return nil
	})
}

// placesOf returns where a member places shards; nil if it does not say.
func (s *survey) placesOf(ctx context.Context, charter ledger.Charter, m ledger.Member, names []ledger.ShardName) []ledger.PlacedShard {
	placed, err := s.placedBy(ctx, charter, m, names)
	if err != nil {
		return nil
	}
	return placed.Shards
}

// placedBy returns a member's verified answer about where shards are.
func (s *survey) placedBy(ctx context.Context, charter ledger.Charter, m ledger.Member, names []ledger.ShardName) (ledger.Placed, error) {
	nonce, err := members.NewNonce()
	if err != nil {
		return ledger.Placed{}, err
	}
	signed, err := s.Member(m.Node).Placed(ctx, charter.ID(), nonce, names)
	if err != nil {
		return ledger.Placed{}, err
	}
	return ledger.VerifyPlaced(signed, charter, m, nonce, names)
}

// askUnread returns what the other members have found of shards. One that has rebuilt a shard reads it
// from its new holder, which says nothing about the old one: its finding must not end with its repair.
//
// SPEC: A member that has since placed the shard with another node confirms that it is unreadable.
func (s *survey) askUnread(ctx context.Context, in seen, shards []findings.ShardAt) []members.Answer[[]ledgerrpc.Readable] {
	charter, names := in.chain.Current(), make([]ledger.ShardName, len(shards))
	for i, at := range shards {
		names[i] = ledger.ShardName{Segment: at.Ref.Segment, Index: int64(at.Ref.Index)}
	}
	since, unknown := s.placedAt(ctx, in, shards)
	return members.AskAll(ctx, s.others(charter), func(ctx context.Context, m ledger.Member) ([]ledgerrpc.Readable, error) {
		found, err := s.Member(m.Node).Unread(ctx, charter.ID(), names)
		if err != nil || unknown != nil {
			return found, err
		}
		for i, at := range s.placesOf(ctx, charter, m, names) {
			if at.Node != shards[i].Node && at.Time > since[i] {
				found[i] = ledgerrpc.Withheld
			}
		}
		return found, nil
	})
}

// stillWithheld adds what was agreed on before to what is agreed on now: each survey asks about
// some of the shards that this node cannot read. What others read by now is left out.
func (s *survey) stillWithheld(in seen, now, served []findings.ShardAt) map[findings.ShardAt]time.Time {
	before, all := s.Takeover.AgreedOn(in.chain.ID()).Withheld, map[findings.ShardAt]time.Time{}
	for _, at := range in.unread {
		since, known := before[at]
		if known && !slices.Contains(served, at) || slices.Contains(now, at) {
			all[at] = s.first(since)
		}
	}
	return all
}
