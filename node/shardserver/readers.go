package shardserver

import (
	"errors"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/node/volume"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
)

// This file holds the rule of who gets bytes of a vault's shards.
//
// SPEC: Only the vault's devices and the members of the newest proved charter may use `get`, `range`, `inventory`
// and `bucket`.
// A group of one row follows from the same group of k others, so another holder could pass audits of what it has
// thrown away. It may audit only what came here later than its commit: that is how it learns that what it held is
// elsewhere.

// readsAll judges whether the peer may read, and list what there is.
func (s *session) readsAll(p *volume.Stores) error {
	if s.steward() && !s.isMember(p) {
		return fmt.Errorf("%w: only the vault's devices and its members' nodes may read", shardrpc.ErrForbidden)
	}
	return nil
}

// errNotShown is about one shard, and says nothing of whether it is here.
var errNotShown = errors.New("the shard is not served to nodes that are not members")

// readsGroup judges whether the peer may have a group of a shard proved.
func (s *session) readsGroup(p *volume.Stores, key store.Key) error {
	if s.readsAll(p) == nil {
		return nil
	}
	if r, known, err := p.Book.Get(key); err != nil || known && r.Nonce != (shardrpc.Nonce{}) {
		return errors.Join(errNotShown, err)
	}
	return nil
}

// isMember reports whether the peer is this node itself, or that of a member by the newest
// charter that is proved here now.
func (s *session) isMember(p *volume.Stores) bool {
	_, member := s.inForce(p).MemberByNode(s.peer)
	return member || s.peer == ident.PublicKey(s.Keys.Cert.Node)
}
