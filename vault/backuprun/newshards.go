package backuprun

import (
	"context"
	"math/rand/v2"
	"slices"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/p2p/poll"
	"holdfast/p2p/shardrpc"
	"holdfast/vault/object"
)

// This file holds the rule for new shards with holders that members have given up. One that refuses all reads
// signs receipts like one that has come back.
//
// SPEC: New shards with a holder that is gone or has failed count only if samples of them can be read.

// withoutUnread returns a commit without the shards that do not count by that rule.
func (m margins) withoutUnread(ctx context.Context, r *round, done object.Commit) object.Commit {
	lost, limit := m.weights().Lost(), heldGlance
	if len(lost) == 0 {
		return done
	}
	if worst := m.durability(r, withoutHolders(done, lost), nil); worst.MinShards < worst.Safe {
		limit = poll.AskLimit
	}
	return withoutHolders(done, m.sampler.readSamples(ctx, drawChallenges(done, lost), limit).holders())
}

// drawChallenges draws heldSamples groups for each of the wanted holders, at most one of a shard.
func drawChallenges(done object.Commit, wanted map[ident.PublicKey]bool) map[ident.PublicKey][]shardrpc.Challenge {
	drawn := map[ident.PublicKey][]shardrpc.Challenge{}
	for _, i := range rand.Perm(len(done.Segments)) {
		seg := done.Segments[i]
		d, err := erasure.ParseDescriptor(seg.Descriptor)
		if err != nil {
			continue // members certify no such segment
		}
		for shard, node := range seg.Nodes {
			if wanted[node] && len(drawn[node]) < heldSamples {
				drawn[node] = append(drawn[node], randomGroup(shardrpc.Ref{Segment: seg.CID, Index: shard}, d))
			}
		}
	}
	return drawn
}

// withoutHolders returns a copy of a commit in which the shards of some holders are with nobody.
func withoutHolders(done object.Commit, out map[ident.PublicKey]bool) object.Commit {
	done.Segments = slices.Clone(done.Segments)
	for i, seg := range done.Segments {
		done.Segments[i].Nodes = make([]ident.PublicKey, len(seg.Nodes))
		for shard, node := range seg.Nodes {
			if !out[node] {
				done.Segments[i].Nodes[shard] = node
			}
		}
	}
	return done
}
