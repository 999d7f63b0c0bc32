package backuprun

import (
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/p2p/shardrpc"
	"holdfast/p2p/straggler"
	"holdfast/store"
	"holdfast/vault/holders"
	"holdfast/vault/index"
)

// This file holds how a backup samples the holders of earlier data. A node without its disk still greets,
// and members take hours to find a loss.
//
// SPEC: A backup first asks each holder of earlier data about 16 random shards.

const (
	heldSamples = 16          // shards that a holder is asked about
	heldGlance  = time.Second // for its answer, unless the margin depends on it
)

// sampler asks holders about shards, and reads from them. It remembers no answer.
type sampler struct{ samplerSession }

// samplerSession is what the sampler uses of a Session.
type samplerSession interface {
	Vault() ident.CID
	Holder(node ident.PublicKey) shardrpc.Holder
	weights() holders.Weights
	stragglers() *straggler.Watch
	isReleased(segment ident.CID) bool
	descriptorOf(ctx context.Context, segment ident.CID) (erasure.Descriptor, error)
}

// samples are some shards of each of some holders.
type samples map[ident.PublicKey][]shardrpc.Ref

// drawSamples draws shards of the wanted holders, of segments that are not released.
func (s sampler) drawSamples(segs []index.Segment, wanted func(node ident.PublicKey) bool) samples {
	holders := map[ident.PublicKey]*reservoir{} // nil for one that is not wanted
	for i := range segs {
		if s.isReleased(segs[i].CID) {
			continue
		}
		for shard, node := range segs[i].Nodes {
			r, known := holders[node]
			if !known {
				if !node.IsZero() && wanted(node) {
					r = new(reservoir)
				}
				holders[node] = r
			}
			if r != nil {
				r.offer(shardrpc.Ref{Segment: segs[i].CID, Index: shard})
			}
		}
	}
	drawn := samples{}
	for node, r := range holders {
		if r != nil {
			drawn[node] = r.kept
		}
	}
	return drawn
}

// reservoir keeps heldSamples of the shards that it is offered, each with the same chance.
type reservoir struct {
	kept    []shardrpc.Ref
	offered int
}

func (r *reservoir) offer(ref shardrpc.Ref) {
	r.offered++
	if len(r.kept) < heldSamples {
		r.kept = append(r.kept, ref)
	} else if at := rand.IntN(r.offered); at < heldSamples {
		r.kept[at] = ref
	}
}

// askSamples asks holders at once whether they have all their samples. Those that give no answer are left out.
// One that members have given up has to let them be read: it may list what it cannot show, or withhold it.
func (s sampler) askSamples(ctx context.Context, drawn samples, limit time.Duration) map[ident.PublicKey]bool {
	ctx, cancel := pace.Within(ctx, limit)
	defer cancel()
	lost, answers := s.weights().Lost(), map[ident.PublicKey]bool{}
	round := s.stragglers().Begin()
	defer round.End()
	if limit == heldGlance { // no margin depends on these answers
		drawn = maps.Clone(drawn)
		maps.DeleteFunc(drawn, func(node ident.PublicKey, _ []shardrpc.Ref) bool { return s.stragglers().PassedOver(node) })
	}
	var mu sync.Mutex
	var group sync.WaitGroup
	for node, refs := range drawn {
		holder := s.Holder(node)
		var challenges []shardrpc.Challenge
		if lost[node] {
			if challenges = s.challengesOf(ctx, refs); challenges == nil {
				continue
			}
		}
		group.Go(func() {
			ctx, done := round.Ask(ctx, node)
			defer done()
			// While any of its volumes is away, a holder cannot deny a shard that does not exist.
			has, err := holder.Has(ctx, append(refs, shardrpc.Ref{Segment: s.Vault()}))
			if err != nil || len(has) != len(refs)+1 {
				return
			}
			all := !slices.Contains(has[:len(refs)], false) && holders.ReadGroups(ctx, holder, challenges) == nil
			mu.Lock()
			defer mu.Unlock()
			if answers[node] = all; limit == heldGlance && 2*len(answers) >= len(drawn) {
				round.Suffice()
			}
		})
	}
	group.Wait()
	return answers
}

// challengesOf chooses a random group of each shard; nil if a descriptor cannot be read.
func (s sampler) challengesOf(ctx context.Context, refs []shardrpc.Ref) (all []shardrpc.Challenge) {
	for _, ref := range refs {
		d, err := s.descriptorOf(ctx, ref.Segment)
		if err != nil || ref.Index >= len(d.Shards) {
			return nil
		}
		all = append(all, randomGroup(ref, d))
	}
	return all
}

func randomGroup(ref shardrpc.Ref, d erasure.Descriptor) shardrpc.Challenge {
	return shardrpc.Challenge{Ref: ref, Group: rand.Int64N(store.Groups(d.RowSize())), Shard: d.Shards[ref.Index], Size: d.RowSize()}
}

// failedSamples has the first sample that each holder has not given.
type failedSamples map[ident.PublicKey]failedSample

type failedSample struct {
	shardrpc.Challenge
	err error
}

// readSamples reads from holders at once, until the limit.
func (s sampler) readSamples(ctx context.Context, drawn map[ident.PublicKey][]shardrpc.Challenge, limit time.Duration) failedSamples {
	ctx, cancel := pace.Within(ctx, limit)
	defer cancel()
	failed := failedSamples{}
	var mu sync.Mutex
	var group sync.WaitGroup
	for node, challenges := range drawn {
		holder := s.Holder(node)
		group.Go(func() {
			for one := range slices.Chunk(challenges, 1) {
				if err := holders.ReadGroups(ctx, holder, one); err != nil {
					mu.Lock()
					defer mu.Unlock()
					failed[node] = failedSample{one[0], err}
					return
				}
			}
		})
	}
	group.Wait()
	return failed
}

func (f failedSamples) holders() map[ident.PublicKey]bool {
	all := map[ident.PublicKey]bool{}
	for node := range f {
		all[node] = true
	}
	return all
}
