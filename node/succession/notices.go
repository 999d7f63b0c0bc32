package succession

import (
	"context"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/member"
	"holdfast/node/members"
	"holdfast/p2p/followrpc"
	"holdfast/p2p/poll"
)

// This file holds how a driver learns in the middle of its turn that a step has fallen due. A notice that is lost
// only leaves the step to a later turn.

// settleTime lets an operator finish a few commands, which then need one charter.
const settleTime = time.Second

// NoteSettings says that the operator's admissions have changed, or that the node has begun to drain.
func (m *Manager) NoteSettings() {
	m.untold.Store(true)
	m.turns.hurryAll(m.Now().Round(0).Add(settleTime))
}

// tellDrivers tells the nodes whose turn it is in some vaults that this operator's settings have changed.
func (m *Manager) tellDrivers(ctx context.Context, chains []ledger.Chain) {
	var nodes []ident.PublicKey
	for _, chain := range chains {
		if node := chain.Current().Turn(m.Now()).Driver.Node; node != m.Self.Node && !slices.Contains(nodes, node) {
			nodes = append(nodes, node)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, poll.BesideOthers)
	defer cancel()
	fan.Each(nodes, ledger.MaxMembers, func(node ident.PublicKey) {
		if err := m.Nodes.Changed(ctx, node); err != nil {
			m.Log.Debug("a driver was not told of new admissions", "node", node.Short(), "reason", err)
		}
	})
}

// Changed implements followrpc.Backend. A peer can wake only the vaults whose drives have asked it.
func (m *Manager) Changed(peer ident.PublicKey) {
	for _, vault := range m.support.drop(peer) {
		m.turns.hurry(vault)
	}
}

// askToLeave hands this member's request to give up its vote to the others. That cannot be taken back, and
// a drain can: so it is made only when a step can carry it out.
func (m *Manager) askToLeave(ctx context.Context, chain ledger.Chain) error {
	t, err := m.todo(ctx, chain)
	if err != nil || !slices.ContainsFunc(t.steps, func(p planned) bool { return p.unseats() && p.Step.Out == m.Self.Operator }) {
		return err
	}
	request, err := fromStore(ctx, m.Volume, func(s *member.Store) (ident.Signed, error) {
		if err := s.Leave(chain.ID()); err != nil {
			return ident.Signed{}, err
		}
		leaves, err := s.Leaves(chain.ID())
		return leaves[m.Self.Operator], err
	})
	if err != nil {
		return err
	}
	others := slices.DeleteFunc(slices.Clone(chain.Current().Members), func(o ledger.Member) bool { return o.Node == m.Self.Node })
	members.AskAll(ctx, others, func(ctx context.Context, o ledger.Member) (struct{}, error) {
		return struct{}{}, m.Nodes.Leave(ctx, o.Node, chain.ID(), request) // the motion brings it to those that miss it
	})
	return nil
}

// Leave implements followrpc.Backend.
func (m *Manager) Leave(ctx context.Context, vault ident.CID, request ident.Signed) error {
	isNew, err := fromStore(ctx, m.Volume, func(s *member.Store) (bool, error) {
		before, err := s.Leaves(vault)
		if err != nil {
			return false, err
		}
		if err := s.KeepLeave(vault, request); err != nil {
			return false, err
		}
		after, err := s.Leaves(vault)
		return len(after) > len(before), err
	})
	if err != nil {
		return fmt.Errorf("%w: %v", followrpc.ErrNotKept, err)
	}
	if isNew {
		m.turns.hurry(vault)
	}
	return nil
}
