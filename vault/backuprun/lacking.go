package backuprun

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/p2p/poll"
	"holdfast/p2p/shardrpc"
	"holdfast/placement/holdings"
	"holdfast/vault/holders"
	"holdfast/vault/index"
)

// This file holds the rule for holders that serve and have lost shards, as with a dead volume. If they admit
// it they fail no audit, and the ledger names them until a repair succeeds, which may be never.
//
// SPEC: Where a holder lacks one of them, or members have found that it lacks shards, the backup counts only those that it confirms,
// and only if 16 of these can be read.

const (
	lackingAtOnce = 512         // shards in one question: a holder opens the file of each
	lackingLimit  = time.Minute // for all questions, and for samples that a margin depends on
)

// unconfirmed are the shards of earlier commits that such holders have not confirmed. It is true for those that they
// deny, and for all of a holder that has shown damage.
type unconfirmed map[shardrpc.Ref]bool

func (u unconfirmed) has(seg index.Segment, shard int) bool {
	_, ok := u[shardrpc.Ref{Segment: seg.CID, Index: shard}]
	return ok
}

func (u unconfirmed) denied(seg index.Segment, shard int) bool {
	return u[shardrpc.Ref{Segment: seg.CID, Index: shard}]
}

// survey finds out, before anything is placed, which shards of earlier data may be lost.
type survey struct {
	surveySession
	sampler sampler
	earlier []index.Segment
	found   map[ident.PublicKey]nodeOf // the nodes of the first round
	unheard map[ident.PublicKey]bool
}

// surveySession is what the survey uses of a Session.
type surveySession interface {
	weights() holders.Weights
	isReleased(segment ident.CID) bool
	dataRows(seg index.Segment) int
	Rule() holdings.Rule
	rowsOf(nodes []ident.PublicKey, out func(shard int) bool) (rows []holdings.Row, proved int)
}

// doubts are what a survey has found.
type doubts struct {
	shards  unconfirmed              // those that their holders may have lost
	unheard map[ident.PublicKey]bool // the holders that did not answer for their shards
}

func (s *survey) findDoubts(ctx context.Context) doubts {
	shards := s.askLacking(ctx)
	return doubts{shards: shards, unheard: s.unheard}
}

// isFound reports whether a node was up when the first round began.
func (s *survey) isFound(node ident.PublicKey) bool {
	_, ok := s.found[node]
	return ok
}

// findLacking returns the holders that lack shards, by the members' word or their own, and notes those
// that do not answer for their shards.
func (s *survey) findLacking(ctx context.Context) map[ident.PublicKey]bool {
	lacking, lost := s.weights().Lacking(), s.weights().Lost()
	s.unheard = map[ident.PublicKey]bool{}
	ask := func(wanted func(node ident.PublicKey) bool, limit time.Duration) {
		drawn := s.sampler.drawSamples(s.earlier, wanted)
		answers := s.sampler.askSamples(ctx, drawn, limit)
		for node := range drawn {
			all, answered := answers[node]
			if answered && !all {
				lacking[node] = true
			}
			s.unheard[node] = !answered
		}
	}
	ask(func(node ident.PublicKey) bool { return s.isFound(node) && !lost[node] }, heldGlance)
	// A slow line or disk misses the glance every time, and a loss that is admitted later is not made good.
	needed := map[ident.PublicKey]bool{}
	for _, seg := range s.thinWith(s.unheard, lacking) {
		for _, node := range seg.Nodes {
			needed[node] = s.unheard[node]
		}
	}
	ask(func(node ident.PublicKey) bool { return needed[node] }, lackingLimit)
	s.noteUnfound()
	return lacking
}

// noteUnfound counts the holders that have not greeted yet as unheard. One that greets later may have lost its disk.
func (s *survey) noteUnfound() {
	for _, seg := range s.earlier {
		for _, node := range seg.Nodes {
			if !s.isFound(node) {
				s.unheard[node] = true
			}
		}
	}
}

// findAbsent returns the holders of incomplete segments that were not found at the start, and do not confirm
// their shards now. A round may begin before every node of an operator has greeted.
func (s *survey) findAbsent(ctx context.Context) map[ident.PublicKey]bool {
	var incomplete []index.Segment
	for _, seg := range s.earlier {
		if placed(seg.Nodes) < len(seg.Nodes) {
			incomplete = append(incomplete, seg)
		}
	}
	lost := s.weights().Lost()
	drawn := s.sampler.drawSamples(incomplete, func(node ident.PublicKey) bool { return !s.isFound(node) && !lost[node] })
	confirmed := s.sampler.askSamples(ctx, drawn, poll.AskLimit)
	absent := map[ident.PublicKey]bool{}
	for node := range drawn {
		absent[node] = !confirmed[node]
	}
	return absent
}

// thinWith returns the segments that one of these holders has a shard of, and that are not safe without
// the holders that are lacking, lost, unheard or away. Released ones are left out.
func (s *survey) thinWith(holders, lacking map[ident.PublicKey]bool) (thin []index.Segment) {
	lost, rule := s.weights().Lost(), sync.OnceValue(s.Rule)
	for _, seg := range s.earlier {
		if s.isReleased(seg.CID) || !slices.ContainsFunc(seg.Nodes, func(node ident.PublicKey) bool { return holders[node] }) {
			continue
		}
		rows, sure := s.rowsOf(seg.Nodes, func(shard int) bool {
			node := seg.Nodes[shard]
			return lacking[node] || lost[node] || s.unheard[node] || !s.isFound(node)
		})
		if sure < rule().Needed(erasure.Code{K: s.dataRows(seg), N: len(seg.Nodes)}, rows) {
			thin = append(thin, seg)
		}
	}
	return thin
}

// askLacking asks the lacking holders, but only about segments that are not safe without them: one holder must
// not slow every backup.
func (s *survey) askLacking(ctx context.Context) unconfirmed {
	lacking := s.findLacking(ctx)
	if len(lacking) == 0 {
		return nil
	}
	all := unconfirmed{}
	for _, seg := range s.earlier {
		for shard, node := range seg.Nodes {
			if lacking[node] && !s.isReleased(seg.CID) {
				all[shardrpc.Ref{Segment: seg.CID, Index: shard}] = false
			}
		}
	}
	ask := shuffledShards(s.thinWith(lacking, lacking), func(node ident.PublicKey) bool { return lacking[node] && s.isFound(node) })
	s.sampler.confirmShards(ctx, ask, all)
	damaged := s.sampler.sampleConfirmed(ctx, ask, all)
	s.denyDamaged(ctx, damaged, all)
	return all
}

// sampleConfirmed takes back all that a holder has confirmed unless samples of it can be read. They are drawn
// afterwards: a holder could otherwise tell the truth about those alone. It returns the samples that have failed.
func (s sampler) sampleConfirmed(ctx context.Context, asked map[ident.PublicKey][]shardrpc.Ref, into unconfirmed) failedSamples {
	confirmed, drawn := map[ident.PublicKey][]shardrpc.Ref{}, map[ident.PublicKey][]shardrpc.Challenge{}
	for node, refs := range asked {
		for _, i := range rand.Perm(len(refs)) {
			if _, open := into[refs[i]]; !open {
				confirmed[node] = append(confirmed[node], refs[i])
			}
		}
		drawn[node] = s.challengesOf(ctx, confirmed[node][:min(len(confirmed[node]), heldSamples)])
	}
	failed := s.readSamples(ctx, drawn, lackingLimit)
	for node := range drawn {
		if _, unread := failed[node]; unread || drawn[node] == nil {
			for _, ref := range confirmed[node] {
				into[ref] = false
			}
		}
	}
	return failed
}

// shuffledShards lists the shards of the wanted holders. The time may not suffice for all, so each backup has
// another order. It is the same for all holders: a loss shows only if several deny one segment.
func shuffledShards(segs []index.Segment, wanted func(node ident.PublicKey) bool) map[ident.PublicKey][]shardrpc.Ref {
	shards := map[ident.PublicKey][]shardrpc.Ref{}
	for _, i := range rand.Perm(len(segs)) {
		for shard, node := range segs[i].Nodes {
			if wanted(node) {
				shards[node] = append(shards[node], shardrpc.Ref{Segment: segs[i].CID, Index: shard})
			}
		}
	}
	return shards
}

// confirmShards enters what holders say of shards. Answers count as far as they have come.
func (s sampler) confirmShards(ctx context.Context, ask map[ident.PublicKey][]shardrpc.Ref, into unconfirmed) {
	ctx, cancel := context.WithTimeout(ctx, lackingLimit)
	defer cancel()
	var mu sync.Mutex
	var group sync.WaitGroup
	for node, refs := range ask {
		holder := s.Holder(node)
		group.Go(func() {
			for some := range slices.Chunk(refs, lackingAtOnce) {
				has, err := holder.Has(ctx, some)
				if err != nil || len(has) != len(some) {
					return
				}
				mu.Lock()
				for i, ref := range some {
					if into[ref] = true; has[i] {
						delete(into, ref)
					}
				}
				mu.Unlock()
			}
		})
	}
	group.Wait()
}
