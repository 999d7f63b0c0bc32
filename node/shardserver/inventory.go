package shardserver

import (
	"context"
	"encoding/binary"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/node/book"
	"holdfast/node/traffic"
	"holdfast/node/volume"
	"holdfast/p2p/shardrpc"
)

// InventoryBucket implements shardrpc.Prover.
func (s *session) InventoryBucket(ctx context.Context, bucket byte, after shardrpc.Ref) (shards []shardrpc.Ref, more bool, err error) {
	if err := s.allow(0, traffic.LeastPage); err != nil {
		return nil, false, err
	}
	defer func() { s.asked.Charge(s.asker(), max(float64(len(shards))/shardrpc.MaxListed-traffic.LeastPage, 0)) }()
	err = s.use(ctx, func(p *volume.Stores) error {
		if err := s.readsAll(p); err != nil {
			return err
		}
		return p.Book.Walk(s.vault, int(bucket), after, func(row []byte, _ book.Record) bool {
			if more = len(shards) == shardrpc.MaxListed; more {
				return false
			}
			shards = append(shards, shardrpc.Ref{
				Segment: ident.NewCID(ident.DagCBOR, [ident.HashSize]byte(row)),
				Index:   int(binary.BigEndian.Uint16(row[ident.HashSize:])),
			})
			return true
		})
	})
	return slices.Clip(shards), more, err
}

// Inventory implements shardrpc.Prover. It costs the peer as much as a small page.
func (s *session) Inventory(ctx context.Context, nonce shardrpc.Nonce) (ident.Signed, error) {
	if err := s.allow(0, traffic.LeastPage); err != nil {
		return ident.Signed{}, err
	}
	var d custody.Digests
	err := s.use(ctx, func(p *volume.Stores) (err error) {
		if err := s.readsAll(p); err != nil {
			return err
		}
		d, err = p.Book.Inventory(s.vault)
		return err
	})
	if err != nil {
		return ident.Signed{}, err
	}
	return ledger.SignInventory(s.Keys.Vote, ledger.Inventory{
		Vault: s.vault, Node: s.Keys.Cert.Node, Nonce: nonce, Time: ledger.Millis(s.Now()),
		Shards: d.Shards, Bytes: d.Bytes, Buckets: d.Encode(),
	})
}
