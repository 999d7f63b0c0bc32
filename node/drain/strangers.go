package drain

import (
	"context"
	"slices"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/release"
	"holdfast/node/volume"
	"holdfast/store"
)

// This file holds the rule for a vault in which more than f witnesses may lie: members that the owner's key
// alone has seated, or removed ones, whose word and placements outlast a new base. They can take the shard of
// each node that drains, or leave it without a holder, and give up an earlier one to stay within their shares.
// So only the whole segment shows whether this node's copy is needed.
//
// SPEC: Either all are, with no operator above its share, or k remain with operators of the newer base
// without any f of them, or no member names a holder for any.

// dropThin returns spare without the shards whose segments may depend on strangers and liars.
func (q *inquiry) dropThin(ctx context.Context, spare []store.Key) ([]store.Key, error) {
	codes, relieved, err := q.codesOf(ctx, spare)
	if err != nil {
		return nil, err
	}
	var rows []store.Key
	for segment, code := range codes {
		for i := range code.N {
			rows = append(rows, store.Key{Vault: q.chain.ID(), Segment: segment, Index: i})
		}
	}
	shards, unplaced := map[ident.CID]map[ident.PublicKey]int{}, map[ident.CID]int{}
	for some := range slices.Chunk(rows, confirmAtOnce) {
		found, nowhere, err := q.locate(ctx, some)
		if err != nil {
			return nil, err
		}
		for _, k := range nowhere {
			unplaced[k.Segment]++
		}
		for k, operator := range found {
			if shards[k.Segment] == nil {
				shards[k.Segment] = map[ident.PublicKey]int{}
			}
			shards[k.Segment][operator]++
		}
	}
	return slices.DeleteFunc(spare, func(k store.Key) bool {
		code, known := codes[k.Segment]
		if !known {
			return !relieved[k]
		}
		return unplaced[k.Segment] < code.N && !outlastsStrangers(q.chain, code, shards[k.Segment])
	}), nil
}

// codesOf reads the codes of the shards on the shelf. The trash shows none. Moved shards come back from it by
// themselves while strangers are seated; otherwise they are relieved: they left on findings and a proof.
func (q *inquiry) codesOf(ctx context.Context, keys []store.Key) (codes map[ident.CID]erasure.Code, relieved map[store.Key]bool, err error) {
	codes, relieved = map[ident.CID]erasure.Code{}, map[store.Key]bool{}
	seated := q.chain.SeatedStrangers()
	return codes, relieved, q.Volume.Use(ctx, func(p *volume.Stores) error {
		for _, k := range keys {
			info, err := p.Shelf.Stat(ctx, k)
			if err != nil {
				t, err := p.Shelf.Discarded(ctx, k)
				relieved[k] = err == nil && release.IsMoved(t) && !seated
				continue
			}
			if d, err := erasure.ParseDescriptor(info.Descriptor); err == nil {
				codes[k.Segment] = d.Code()
			}
		}
		return nil
	})
}

// outlastsStrangers judges a segment's confirmed shards, by operator. A whole segment within the shares
// is as safe as the charter's rules make it, even if its code has no room for a stranger.
func outlastsStrangers(chain ledger.Chain, code erasure.Code, shards map[ident.PublicKey]int) bool {
	base, share, within := chain.Base(), chain.Share(code), 0
	approved := map[ident.PublicKey]int{}
	for operator, n := range shards {
		within += min(n, share)
		if base.Admits(operator) {
			approved[operator] = n
		}
	}
	return within == code.N || ledger.Left(approved, base.Faults()) >= code.K
}
