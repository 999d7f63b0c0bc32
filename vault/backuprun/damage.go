package backuprun

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"holdfast/internal/ident"
	"holdfast/p2p/shardrpc"
	"holdfast/seal"
	"holdfast/vault/object"
)

// This file holds what a backup does when its own reads meet damage. The files are still here, so it builds on nothing
// that it has seen to be unreadable. A holder that gives no answer has shown no damage.

// isDamage reports whether the holder has answered, and has not had the right bytes.
func (f failedSample) isDamage() bool {
	kinds := []error{shardrpc.ErrCorrupt, shardrpc.ErrLied, shardrpc.ErrNotFound}
	return slices.ContainsFunc(kinds, func(kind error) bool { return errors.Is(f.err, kind) })
}

// denyDamaged also reads the place of each damage at the segment's other holders. One disk can harm all shards of a
// segment at once, and their own samples may miss that.
//
// SPEC: A holder whose sample is damaged counts as having lost all its shards.
func (s *survey) denyDamaged(ctx context.Context, failed failedSamples, into unconfirmed) {
	maps.DeleteFunc(failed, func(_ ident.PublicKey, f failedSample) bool { return !f.isDamage() })
	if len(failed) == 0 {
		return
	}
	for node, f := range s.sampler.readSamples(ctx, s.samePlaces(ctx, failed), lackingLimit) {
		if f.isDamage() {
			failed[node] = f
		}
	}
	for _, seg := range s.earlier {
		for shard, node := range seg.Nodes {
			if _, isDamaged := failed[node]; isDamaged {
				into[shardrpc.Ref{Segment: seg.CID, Index: shard}] = true
			}
		}
	}
}

// samePlaces returns the groups of the damaged samples in the shards of the other holders that are up.
func (s *survey) samePlaces(ctx context.Context, damaged failedSamples) map[ident.PublicKey][]shardrpc.Challenge {
	groups := map[ident.CID]int64{}
	for _, f := range damaged {
		groups[f.Ref.Segment] = f.Group
	}
	drawn := map[ident.PublicKey][]shardrpc.Challenge{}
	for _, seg := range s.earlier {
		group, isDamaged := groups[seg.CID]
		if !isDamaged {
			continue
		}
		for shard, node := range seg.Nodes {
			if _, isKnown := damaged[node]; isKnown || !s.isFound(node) {
				continue
			}
			for _, c := range s.sampler.challengesOf(ctx, []shardrpc.Ref{{Segment: seg.CID, Index: shard}}) {
				c.Group = group
				drawn[node] = append(drawn[node], c)
			}
		}
	}
	return drawn
}

// lostTreesError says that folders of an earlier snapshot cannot be rebuilt. The backup has to begin again without
// their segments, since it may have reused them already.
type lostTreesError struct{ segments []ident.CID }

func (lostTreesError) Error() string { return "folders of an earlier backup cannot be read" }
func (lostTreesError) Unwrap() error { return object.ErrLost }

// watchedTrees notes the segments of the folders that are lost.
//
// SPEC: If a folder of the earlier snapshot cannot be rebuilt, the backup begins again, and no later one reuses its segment.
type watchedTrees struct {
	openTrees
	dedup *dedup

	mu   sync.Mutex
	lost []ident.CID
}

// Tree implements snapshot.Source.
func (w *watchedTrees) Tree(ctx context.Context, id seal.ChunkID) ([]byte, error) {
	tree, err := w.openTrees.Tree(ctx, id)
	if !errors.Is(err, object.ErrLost) {
		return tree, err
	}
	place, isListed := w.dedup.index().Own(seal.KindTree, id, w.dedup.Device())
	isHeld := w.dedup.stored.has(place.Segment) || w.dedup.partly.has(place.Segment)
	isReusable := isListed && isHeld
	w.mu.Lock()
	defer w.mu.Unlock()
	if isReusable && !slices.Contains(w.lost, place.Segment) {
		w.lost = append(w.lost, place.Segment)
	}
	return nil, err
}

// err returns a lostTreesError, or nil.
func (w *watchedTrees) err() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.lost) == 0 {
		return nil
	}
	return lostTreesError{slices.Clone(w.lost)}
}
