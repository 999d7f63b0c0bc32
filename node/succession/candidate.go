package succession

import (
	"context"
	"errors"
	"fmt"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/member"
	"holdfast/node/members"
	"holdfast/node/volume"
	"holdfast/p2p/driver"
	"holdfast/p2p/followrpc"
	"holdfast/p2p/ledgerrpc"
)

// This file holds how a server gets a ledger before it gets a vote. A candidate pulls only when a member asks it to,
// so those that wait for years keep no ledger.

const (
	pullWait = 10 * time.Second // that an answer waits for the pull, which goes on afterwards
	pullLook = 20 * time.Millisecond
)

// progress returns how far this node's ledger of a vault is.
func progress(s *member.Store, vault ident.CID) (followrpc.Progress, error) {
	ch, err := s.Charter(vault)
	if err != nil {
		return followrpc.Progress{}, err
	}
	heads, err := s.LaneHeads(vault)
	p := followrpc.Progress{Vault: vault, Charter: ch.Number}
	for _, h := range heads {
		p.Entries += h.Height
	}
	return p, err
}

// askToPrepare returns nil if a server says that it has as much of a ledger as this node, and would take a vote.
func (m *Manager) askToPrepare(ctx context.Context, chain ledger.Chain, s ledger.Server) error {
	own, err := fromStore(ctx, m.Volume, func(s *member.Store) (followrpc.Progress, error) { return progress(s, chain.ID()) })
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, members.AskLimit)
	defer cancel()
	// A rebuilt server answers under the same node key, and cannot take the old one's vote.
	if _, err := m.Directory.Certificate(ctx, s); err != nil {
		return err
	}
	return m.Nodes.Prepare(ctx, s.Node, own)
}

// Prepare answers a member that asks this node to pull a ledger: see followrpc.Backend.
func (m *Manager) Prepare(ctx context.Context, peer ident.PublicKey, theirs followrpc.Progress) error {
	vault := theirs.Vault
	if err := m.Willing(vault); err != nil {
		return fmt.Errorf("%w: %v", followrpc.ErrUnwilling, err)
	}
	chain, err := m.chain(ctx, vault)
	if errors.Is(err, member.ErrUnknownVault) {
		return followrpc.ErrNoLedger
	}
	if err == nil && chain.Current().Number < theirs.Charter {
		chain, err = m.follow(ctx, chain, peer)
	}
	if err != nil {
		return fmt.Errorf("%w: %v", followrpc.ErrUnwilling, err)
	}
	ch := chain.Current()
	if _, isMember := ch.MemberByNode(peer); !isMember || !ch.Follows() || !ch.Admits(m.Self.Operator) {
		return fmt.Errorf("%w: rule set %d gives the asker no vote, or does not admit this operator", followrpc.ErrUnwilling, ch.Number)
	}
	return m.awaitPull(ctx, theirs)
}

// follow takes the later charters from one node. All members of those that are known here may be gone.
func (m *Manager) follow(ctx context.Context, chain ledger.Chain, from ident.PublicKey) (ledger.Chain, error) {
	kept := chain.Len()
	keep := func(longer ledger.Chain) error {
		for _, final := range longer.Successions()[kept-1:] {
			if err := m.adoptCharter(ctx, longer.ID(), final, kept+1); err != nil {
				return err
			}
			kept++
		}
		return nil
	}
	return ledgerrpc.Follower{
		Nodes: func(ledger.Charter) []ident.PublicKey { return []ident.PublicKey{from} },
		At:    func(node ident.PublicKey) ledgerrpc.Teller { return m.At(node) },
		Limit: members.AskLimit,
		Keep:  keep,
	}.Follow(ctx, chain)
}

// adoptCharter brings the charter with a number into force here. The store refuses its entry while those below are missing.
func (m *Manager) adoptCharter(ctx context.Context, vault ident.CID, final ledger.Link, number int) error {
	link, body, err := driver.Split(final)
	if err != nil {
		return err
	}
	refusal := m.At(m.Self.Node).Adopt(ctx, vault, link, body)
	chain, err := m.chain(ctx, vault)
	if err == nil && chain.Len() < number {
		return fmt.Errorf("keep rule set %d: %w", number, refusal)
	}
	return err
}

// awaitPull returns nil once this node has as many entries as a member, and knows where shards have moved.
func (m *Manager) awaitPull(ctx context.Context, theirs followrpc.Progress) error {
	if m.hasPulled(ctx, theirs) {
		return nil
	}
	m.Puller.Rush(theirs.Vault)
	ctx, cancel := context.WithTimeout(ctx, pullWait)
	defer cancel()
	for pause := pullLook; bg.Sleep(ctx, pause); pause += pause / 4 {
		if m.hasPulled(ctx, theirs) {
			return nil
		}
	}
	return followrpc.ErrPulling
}

func (m *Manager) hasPulled(ctx context.Context, theirs followrpc.Progress) (has bool) {
	err := m.Volume.Use(ctx, func(p *volume.Stores) error {
		own, err := progress(p.Member, theirs.Vault)
		_, knowsMoves := m.Puller.Informed(p, theirs.Vault)
		has = knowsMoves && own.Charter >= theirs.Charter && own.Entries >= theirs.Entries
		return err
	})
	return has && err == nil
}
