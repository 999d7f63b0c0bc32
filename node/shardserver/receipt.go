package shardserver

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/book"
	"holdfast/node/volume"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
)

// promisedAtOnce is how many shards of a receipt are promised and looked for in one step. Meanwhile no shard
// of any vault can leave, and all puts wait behind one that is to.
const promisedAtOnce = 1024

// Receipt implements shardrpc.Session. The promise is on disk, and the shards are
// looked for once more, before it is signed.
func (s *session) Receipt(ctx context.Context, nonce shardrpc.Nonce, refs []shardrpc.Ref) (signed ident.Signed, err error) {
	if err := s.writer(nonce); err != nil {
		return ident.Signed{}, err
	}
	check := s.Policy.CheckCommits
	if nonce == (shardrpc.Nonce{}) {
		check = s.Policy.CheckPlacements
	}
	if err := check(); err != nil {
		return ident.Signed{}, err
	}
	refs = sortRefs(refs)
	now := s.Now()
	r := ledger.Receipt{
		Vault: s.vault, Charter: s.charter.CID(), Device: s.peer, Node: s.Keys.Cert.Node, Nonce: nonce,
		Time: ledger.Millis(now), Until: ledger.Millis(now.Add(book.ReceiptHold)),
	}
	err = s.use(ctx, func(p *volume.Stores) error {
		if err := s.writer(nonce); err != nil { // its rights may have been reduced since
			return err
		}
		if err := s.repairs(ctx, p, segmentsIn(refs)...); err != nil {
			return err
		}
		keys, err := s.claim(ctx, p, nonce, refs)
		if err != nil {
			return err
		}
		r.Shards = make([]ledger.ReceiptShard, 0, len(refs))
		for at := 0; at < len(refs) && err == nil; at += promisedAtOnce {
			end := min(at+promisedAtOnce, len(refs))
			err = p.Book.Promise(keys[at:end], now.Add(book.ReceiptHold), func() error {
				named, err := s.name(ctx, p, refs[at:end])
				r.Shards = append(r.Shards, named...)
				return err
			})
		}
		return err
	})
	if err != nil {
		return ident.Signed{}, err
	}
	s.Meters.Receipts.Inc()
	return ledger.SignReceipt(s.Keys.Vote, r)
}

// sortRefs is the order of shards in a receipt, none twice.
func sortRefs(refs []shardrpc.Ref) []shardrpc.Ref {
	refs = slices.Clone(refs)
	slices.SortFunc(refs, func(a, b shardrpc.Ref) int {
		return cmp.Or(a.Segment.Compare(b.Segment), cmp.Compare(a.Index, b.Index))
	})
	return slices.Compact(refs)
}

func segmentsIn(refs []shardrpc.Ref) []ident.CID {
	out := make([]ident.CID, len(refs))
	for i, r := range refs {
		out[i] = r.Segment
	}
	return out
}

// claim checks that the shards were put by this device in this commit. One that is
// on the shelf and not in the book, because a crash came between, becomes the
// device's, but a steward's stays the vault's. A later placement, which has no nonce, may name any shard of the vault.
func (s *session) claim(ctx context.Context, p *volume.Stores, nonce shardrpc.Nonce, refs []shardrpc.Ref) ([]store.Key, error) {
	keys := make([]store.Key, 0, len(refs))
	for _, ref := range refs {
		key := s.key(ref)
		r, known, err := p.Book.Get(key)
		if err != nil {
			return nil, err
		}
		switch {
		case !known || r.Device.IsZero():
			info, err := p.Shelf.Stat(ctx, key)
			if err == nil {
				err = p.Book.Arrived(key, s.device(), nonce, info.Size, nil)
			}
			if err != nil {
				return nil, err
			}
		case nonce != shardrpc.Nonce{} && (r.Device != s.peer || r.Nonce != nonce):
			return nil, fmt.Errorf("%w: %v was not put in this commit", shardrpc.ErrNotFound, ref)
		}
		keys = append(keys, key)
	}
	return keys, nil
}

// name looks at each shard on the shelf and returns how a receipt names it.
func (s *session) name(ctx context.Context, p *volume.Stores, refs []shardrpc.Ref) ([]ledger.ReceiptShard, error) {
	out := make([]ledger.ReceiptShard, 0, len(refs))
	for _, ref := range refs {
		key := s.key(ref)
		info, err := p.Shelf.Stat(ctx, key)
		if err != nil {
			return nil, err
		}
		d, err := key.Describes(info.Descriptor)
		if err != nil {
			return nil, err
		}
		out = append(out, ledger.ReceiptShard{Segment: ref.Segment, Index: int64(ref.Index), Shard: d.Shards[ref.Index]})
	}
	return out, nil
}
