package drain

import (
	"context"
	"maps"
	"slices"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/volume"
	"holdfast/store"
)

// This file holds the rule for a vault in which the owner's key alone has seated a member. With f liars
// he makes f+1 witnesses. They can take the shard of each node that drains, and give up an earlier one
// to stay within their shares. So only the whole segment shows whether this node's copy is needed.
//
// SPEC: Either all are, with no operator above its share, or k remain with operators of the newer base
// without any f of them.

// dropThin takes out of kept the shards whose segments may depend on strangers and liars.
func (q *inquiry) dropThin(ctx context.Context, kept keepers) error {
	codes, err := q.codesOf(ctx, kept)
	if err != nil {
		return err
	}
	var rows []store.Key
	for segment, code := range codes {
		for i := range code.N {
			rows = append(rows, store.Key{Vault: q.chain.ID(), Segment: segment, Index: i})
		}
	}
	shards := map[ident.CID]map[ident.PublicKey]int{}
	for some := range slices.Chunk(rows, confirmAtOnce) {
		found, _, err := q.locate(ctx, some)
		if err != nil {
			return err
		}
		for k, operator := range found {
			if shards[k.Segment] == nil {
				shards[k.Segment] = map[ident.PublicKey]int{}
			}
			shards[k.Segment][operator]++
		}
	}
	maps.DeleteFunc(kept, func(k store.Key, _ ident.PublicKey) bool {
		code, known := codes[k.Segment]
		return !known || !outlastsStrangers(q.chain, code, shards[k.Segment])
	})
	return nil
}

// codesOf reads the codes of the shards on the shelf. Moved ones in the trash come back to it by themselves.
func (q *inquiry) codesOf(ctx context.Context, kept keepers) (map[ident.CID]erasure.Code, error) {
	codes := map[ident.CID]erasure.Code{}
	return codes, q.Volume.Use(ctx, func(p *volume.Stores) error {
		for k := range kept {
			info, err := p.Shelf.Stat(ctx, k)
			if err != nil {
				continue // stays unconfirmed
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
