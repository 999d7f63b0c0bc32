package shardserver

import (
	"bytes"
	"context"
	"errors"
	"io"

	"holdfast/internal/ident"
	"holdfast/node/traffic"
	"holdfast/node/volume"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
)

// Prove implements shardrpc.Prover.
func (s *session) Prove(ctx context.Context, ref shardrpc.Ref, group int64, w io.Writer) error {
	if err := s.allow(1, 0); err != nil {
		return err
	}
	return s.prove(ctx, s.readsGroup, ref, w, func(shard store.Shard, w io.Writer) error {
		off := group * store.GroupSize
		return shard.Slice(w, off, min(store.GroupSize, shard.Info().Size-off))
	})
}

// small is Slice for a node that asks for no more than a group: as in an audit, which it
// may be. Nothing is sent before all of it was verified, so that the holder's own word that
// its copy is bad arrives.
func (s *session) small(ctx context.Context, ref shardrpc.Ref, w io.Writer, off, n int64) error {
	var b bytes.Buffer
	may := func(p *volume.Stores, _ store.Key) error { return s.readsAll(p) }
	err := s.prove(ctx, may, ref, &b, func(shard store.Shard, w io.Writer) error { return shard.Slice(w, off, n) })
	if err == nil {
		_, err = w.Write(b.Bytes())
	}
	return err
}

// prove has a piece of a shard written to a peer that may have it, and has an allowance for
// it. It is too little to be refused for because others transfer much.
func (s *session) prove(ctx context.Context, may func(*volume.Stores, store.Key) error, ref shardrpc.Ref, w io.Writer, slice func(store.Shard, io.Writer) error) error {
	slow := w
	if !s.local {
		slow = s.Throttle.Up.Writer(ctx, traffic.ClassAudit, s.Throttle.CountSent(s.vault, traffic.ClassAudit, w))
	}
	return s.use(ctx, func(p *volume.Stores) error {
		if err := may(p, s.key(ref)); err != nil {
			return err
		}
		released := inTrashByRelease(p, s.key(ref)) // first, since it may come back meanwhile
		shard, err := p.Shelf.Open(ctx, s.key(ref))
		// SPEC: The shards of an evicted vault give 12, so that members repair them.
		if released && errors.Is(err, store.ErrNotFound) && !s.Policy.Evicted(s.vault) {
			return shardrpc.ErrPaused
		}
		if err != nil {
			return err
		}
		defer shard.Close()
		return slice(shard, slow)
	})
}

// inTrashByRelease reports whether an undo would bring a shard back. Members hear of one first, and
// would give the shard to another holder on this node's word that it is missing.
//
// SPEC: A released shard in the trash gives 17, also in a member's range of one group
func inTrashByRelease(p *volume.Stores, key store.Key) bool {
	r, known, err := p.Book.Get(key)
	if err != nil || !known || !r.Trashed {
		return false
	}
	_, moved := p.Book.Moved(key)
	return !moved
}

// asker is the peer of a session, in its vault.
func (s *session) asker() traffic.ProofAsker { return traffic.ProofAsker{Vault: s.vault, Peer: s.peer} }

// allow takes from the peer's allowance. A node may ask itself as much as it likes.
func (s *session) allow(groups, pages float64) error {
	if s.peer == ident.PublicKey(s.Keys.Cert.Node) {
		return nil
	}
	return s.asked.Take(s.asker(), groups, pages, s.Now())
}
