package release

import (
	"context"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/book"
	"holdfast/node/members"
	"holdfast/node/volume"
	"holdfast/p2p/ledgerrpc"
	"holdfast/store"
)

// This file holds the rule by which a moved shard outlives the receipts that this node signed for it.
// The newest receipt wins, and f+1 members spread it. So one that a single honest member counts
// can bring the shard back here whenever liars add their word.
//
// SPEC: A holder erases no shard for which its receipt can still count: every member must place it with
// the other node, or q must show by `placements` a receipt of that node that is newer than any of the holder's.

// outdated returns those of the shards in the trash for which no receipt of this node can count any
// more. Of the members, agree says how many place each with the node.
func (m *MovedSweeper) outdated(ctx context.Context, chain ledger.Chain, node ident.PublicKey, list []store.Discarded, agree map[store.Key]int) (out []store.Discarded, err error) {
	charter := chain.Current()
	var open []store.Discarded
	for _, d := range list {
		if agree[d.Key] == len(charter.Members) {
			out = append(out, d)
		} else {
			open = append(open, d)
		}
	}
	for some := range slices.Chunk(open, proofsAtOnce) {
		signed, err := m.lastSigned(ctx, some)
		if err != nil {
			return out, err
		}
		newer := m.countNewer(ctx, chain, node, signed)
		for _, d := range some {
			if newer[d.Key] >= charter.Quorum() {
				out = append(out, d)
			}
		}
	}
	return out, nil
}

// lastSigned returns for each shard in the book a time in ms after which this node signed no receipt for it.
func (m *MovedSweeper) lastSigned(ctx context.Context, list []store.Discarded) (map[store.Key]int64, error) {
	signed := map[store.Key]int64{}
	return signed, m.Volume.Use(ctx, func(p *volume.Stores) error {
		for _, d := range list {
			r, known, err := p.Book.Get(d.Key)
			if err != nil {
				return err
			}
			if known {
				signed[d.Key] = r.Until - book.ReceiptHold.Milliseconds()
			}
		}
		return nil
	})
}

// countNewer returns how many members count a node's receipt for each shard that is dated after its time.
func (m *MovedSweeper) countNewer(ctx context.Context, chain ledger.Chain, node ident.PublicKey, after map[store.Key]int64) map[store.Key]int {
	var segments []ident.CID
	for k := range after {
		segments = append(segments, k.Segment)
	}
	slices.SortFunc(segments, ident.CID.Compare)
	segments = slices.Compact(segments)
	answers := members.AskAll(ctx, chain.Current().Members, func(ctx context.Context, member ledger.Member) (map[store.Key]bool, error) {
		shown, err := m.Members(member.Node).Placements(ctx, chain.ID(), segments)
		return newerIn(shown, chain, node, after), err
	})
	count := map[store.Key]int{}
	for _, a := range answers {
		for k := range a.Value {
			count[k]++
		}
	}
	return count
}

// newerIn returns the shards for which one member has shown such a receipt.
func newerIn(shown []ledgerrpc.Placement, chain ledger.Chain, node ident.PublicKey, after map[store.Key]int64) map[store.Key]bool {
	newer := map[store.Key]bool{}
	for _, pl := range shown {
		r, _, err := chain.VerifyCounted(ledger.Placement{V: 1, Receipt: pl.Receipt, Cert: pl.Certificate})
		if err != nil || r.Node != node {
			continue
		}
		for _, sh := range r.Shards {
			k := store.Key{Vault: chain.ID(), Segment: sh.Segment, Index: int(sh.Index)}
			if signed, asked := after[k]; asked && r.Time > signed {
				newer[k] = true
			}
		}
	}
	return newer
}
