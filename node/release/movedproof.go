package release

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/book"
	"holdfast/node/members"
	"holdfast/node/volume"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
)

// proofGroups is how many groups of a shard its new holder proves, if it has so many.
const proofGroups = 2

// proofsAtOnce is how many shards one question is about.
const proofsAtOnce = shardrpc.MaxChallenges / proofGroups

// letGo has a new holder prove shards, and puts those into the trash that it has proved.
func (m *MovedSweeper) letGo(ctx context.Context, chain ledger.Chain, node ident.PublicKey, keys []store.Key) error {
	at := m.Prover(chain, node)
	for len(keys) > 0 && ctx.Err() == nil {
		some := keys[:min(len(keys), proofsAtOnce)]
		held, err := m.read(ctx, some)
		if err == nil {
			held, err = proved(ctx, at, held)
		}
		if err == nil {
			err = m.drop(ctx, node, held)
		}
		if err != nil {
			return err
		}
		keys = keys[len(some):]
	}
	return ctx.Err()
}

// read looks at shards on the shelf. What is not there, or damaged, is not this file's.
func (m *MovedSweeper) read(ctx context.Context, keys []store.Key) (held []book.HeldShard, err error) {
	err = m.Volume.Use(ctx, func(p *volume.Stores) error {
		for _, k := range keys {
			r, known, err := p.Book.Get(k)
			if err != nil {
				return err
			}
			info, err := p.Shelf.Stat(ctx, k)
			if volume.IsAbsent(err) || errors.Is(err, store.ErrPaused) || !known {
				continue // of a volume that is away, too: others wait for none
			}
			if err != nil {
				return err
			}
			d, err := erasure.ParseDescriptor(info.Descriptor)
			if err != nil {
				return err
			}
			held = append(held, book.HeldShard{Key: k, Record: r, Shard: d.Shards[k.Index], Size: d.RowSize()})
		}
		return nil
	})
	return held, err
}

// proved returns the shards of which the new holder has proved every group that it was
// asked for.
func proved(ctx context.Context, at Prover, held []book.HeldShard) (good []book.HeldShard, err error) {
	var challenges []shardrpc.Challenge
	var of []int
	for i, h := range held {
		ref := shardrpc.Ref{Segment: h.Key.Segment, Index: h.Key.Index}
		for _, g := range pick(store.Groups(h.Size)) {
			challenges, of = append(challenges, shardrpc.Challenge{Ref: ref, Group: g, Shard: h.Shard, Size: h.Size}), append(of, i)
		}
	}
	if len(challenges) == 0 {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, members.AskLimit)
	defer cancel()
	outcomes, err := at.Audit(ctx, challenges)
	if err != nil {
		return nil, err
	}
	if len(outcomes) != len(challenges) {
		return nil, fmt.Errorf("%d outcomes of %d challenges", len(outcomes), len(challenges))
	}
	failed := make([]bool, len(held))
	for i, o := range outcomes {
		failed[of[i]] = failed[of[i]] || o != shardrpc.Proved
	}
	for i, h := range held {
		if !failed[i] {
			good = append(good, h)
		}
	}
	return good, nil
}

// pick chooses different groups of so many.
func pick(groups int64) []int64 {
	first := rand.Int64N(groups)
	out := []int64{first}
	for len(out) < proofGroups && int64(len(out)) < groups {
		out = append(out, (first+1+rand.Int64N(groups-1))%groups)
	}
	return out
}

// drop moves shards to the trash.
func (m *MovedSweeper) drop(ctx context.Context, node ident.PublicKey, held []book.HeldShard) error {
	return m.Volume.Use(ctx, func(p *volume.Stores) error {
		trouble := error(nil)
		for _, h := range held {
			why := store.Reason{Release: movedAway(), Time: ledger.Millis(m.Now())}
			gone, err := p.Book.TrashMoved(h, func() error { return p.Shelf.Discard(ctx, h.Key, why) })
			if err != nil && !errors.Is(err, store.ErrNotFound) {
				trouble = cmp.Or(trouble, err) // of one disk, perhaps: the others' shards go
			}
			if gone {
				m.Dropped()
				m.noteGone(h.Key.Vault)
				m.Log.Info("moved a shard to the trash: another node holds it now", "shard", h.Key.String(), "vault", h.Key.Vault.String(), "holder", node.String())
			}
		}
		return cmp.Or(trouble, p.Book.FlushIfFull())
	})
}
