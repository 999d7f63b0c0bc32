package vault

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/p2p/shardrpc"
	"holdfast/vault/index"
	"holdfast/vault/segments"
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

// unconfirmed are the shards of earlier commits that such holders have not confirmed; true for those that they deny.
type unconfirmed map[shardrpc.Ref]bool

func (u unconfirmed) has(seg index.Segment, shard int) bool {
	_, ok := u[shardrpc.Ref{Segment: seg.CID, Index: shard}]
	return ok
}

func (u unconfirmed) denied(seg index.Segment, shard int) bool {
	return u[shardrpc.Ref{Segment: seg.CID, Index: shard}]
}

// isFound reports whether a node was up when the open round began. It is called before anything is placed.
func (c *commit) isFound(node ident.PublicKey) bool {
	_, ok := c.open.nodes[node]
	return ok
}

// findLacking returns the holders that lack shards, by the members' word or their own, and notes those
// that do not answer for their shards.
func (c *commit) findLacking(ctx context.Context) map[ident.PublicKey]bool {
	lacking, lost := c.Holders.Weights.Lacking(), c.Holders.Weights.Lost()
	c.unheard = map[ident.PublicKey]bool{}
	ask := func(wanted func(node ident.PublicKey) bool, limit time.Duration) {
		drawn := c.drawSamples(c.before.Segments, wanted)
		answers := c.askSamples(ctx, drawn, limit)
		for node := range drawn {
			all, answered := answers[node]
			if answered && !all {
				lacking[node] = true
			}
			c.unheard[node] = !answered
		}
	}
	ask(func(node ident.PublicKey) bool { return c.isFound(node) && !lost[node] }, heldGlance)
	// A slow line or disk misses the glance every time, and a loss that is admitted later is not made good.
	needed := map[ident.PublicKey]bool{}
	for _, seg := range c.thinWith(c.unheard, lacking) {
		for _, node := range seg.Nodes {
			needed[node] = c.unheard[node]
		}
	}
	ask(func(node ident.PublicKey) bool { return needed[node] }, lackingLimit)
	c.noteUnfound()
	return lacking
}

// noteUnfound counts the holders that have not greeted yet as unheard. One that greets later may have lost its disk.
func (c *commit) noteUnfound() {
	for _, seg := range c.before.Segments {
		for _, node := range seg.Nodes {
			if !c.isFound(node) {
				c.unheard[node] = true
			}
		}
	}
}

// thinWith returns the segments that one of these holders has a shard of, and that are not safe without
// the holders that are lacking, lost, unheard or away. Released ones are left out.
func (c *commit) thinWith(holders, lacking map[ident.PublicKey]bool) (thin []index.Segment) {
	lost := c.Holders.Weights.Lost()
	for _, seg := range c.before.Segments {
		if c.Releases.Segments[seg.CID] || !slices.ContainsFunc(seg.Nodes, func(node ident.PublicKey) bool { return holders[node] }) {
			continue
		}
		sure := holdersWithout(seg, func(shard int) bool {
			node := seg.Nodes[shard]
			return lacking[node] || lost[node] || c.unheard[node] || !c.isFound(node)
		})
		if len(sure) < c.safeShards(erasure.Code{K: segments.DataRows(c.Replica, seg), N: len(seg.Nodes)}, sure) {
			thin = append(thin, seg)
		}
	}
	return thin
}

// askLacking asks the lacking holders, but only about segments that are not safe without them: one holder must
// not slow every backup.
func (c *commit) askLacking(ctx context.Context) unconfirmed {
	lacking := c.findLacking(ctx)
	if len(lacking) == 0 {
		return nil
	}
	all := unconfirmed{}
	for _, seg := range c.before.Segments {
		for shard, node := range seg.Nodes {
			if lacking[node] && !c.Releases.Segments[seg.CID] {
				all[shardrpc.Ref{Segment: seg.CID, Index: shard}] = false
			}
		}
	}
	ask := shuffledShards(c.thinWith(lacking, lacking), func(node ident.PublicKey) bool { return lacking[node] && c.isFound(node) })
	c.confirmShards(ctx, ask, all)
	c.sampleConfirmed(ctx, ask, all)
	return all
}

// sampleConfirmed takes back all that a holder has confirmed unless samples of it can be read. They are drawn
// afterwards: a holder could otherwise tell the truth about those alone.
func (c *commit) sampleConfirmed(ctx context.Context, asked map[ident.PublicKey][]shardrpc.Ref, into unconfirmed) {
	confirmed, drawn := map[ident.PublicKey][]shardrpc.Ref{}, map[ident.PublicKey][]shardrpc.Challenge{}
	for node, refs := range asked {
		for _, i := range rand.Perm(len(refs)) {
			if _, open := into[refs[i]]; !open {
				confirmed[node] = append(confirmed[node], refs[i])
			}
		}
		drawn[node] = c.challengesOf(ctx, confirmed[node][:min(len(confirmed[node]), heldSamples)])
	}
	for node, unread := range c.unreadHolders(ctx, drawn, lackingLimit) {
		if unread || drawn[node] == nil {
			for _, ref := range confirmed[node] {
				into[ref] = false
			}
		}
	}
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
func (c *commit) confirmShards(ctx context.Context, ask map[ident.PublicKey][]shardrpc.Ref, into unconfirmed) {
	ctx, cancel := context.WithTimeout(ctx, lackingLimit)
	defer cancel()
	var mu sync.Mutex
	var group sync.WaitGroup
	for node, refs := range ask {
		holder := c.Holder(node)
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
