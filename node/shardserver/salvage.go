package shardserver

import (
	"bytes"
	"context"
	"fmt"
	"io"

	"holdfast/internal/system/diskfault"
	"holdfast/node/volume"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
)

// This file holds the rule of what is given of a copy that was found to be damaged.
//
// SPEC: With `damaged` ... a holder also serves the good groups of a corrupt copy ... Such a copy otherwise counts
// as absent.
// What a release has erased is not given again out of quarantine.

// openShard finds a shard for a reader, and for one that takes them, a damaged copy.
func openShard(ctx context.Context, p *volume.Stores, key store.Key) (store.Shard, error) {
	shard, err := p.Shelf.Open(ctx, key)
	if !shardrpc.TakesDamaged(ctx) || !volume.IsAbsent(err) {
		return shard, err
	}
	if err := notErased(p, key); err != nil {
		return nil, err
	}
	return openDamaged(ctx, p, key)
}

// openDamaged finds a damaged copy. What the ledger says of the segment stands in for a head that is
// damaged.
func openDamaged(ctx context.Context, p *volume.Stores, key store.Key) (store.Shard, error) {
	var descriptor []byte
	if in, err := p.Member.Introduced(key.Vault, key.Segment); err == nil && len(in.Descriptor) > 0 {
		descriptor = in.Descriptor
	}
	return p.Shelf.Salvage(ctx, key, descriptor)
}

// whole writes what f does, if f does not fail: so the word that a range is bad arrives as one.
// A sector that the disk cannot read is bad like any other damage.
func whole(w io.Writer, f func(w io.Writer) error) error {
	var b bytes.Buffer
	err := f(&b)
	if diskfault.Of(err) == diskfault.Failing {
		err = fmt.Errorf("%w: %w", store.ErrCorrupt, err)
	}
	if err != nil {
		return err
	}
	_, err = w.Write(b.Bytes())
	return err
}
