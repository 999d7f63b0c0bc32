package shardserver

import (
	"context"
	"fmt"
	"sync"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/members"
	"holdfast/node/volume"
	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
)

// This file holds the rule of which charter gives a node its rights. The owner's signature is
// not enough: it also stands under successors that were vetoed or abandoned.
//
// SPEC: Without a grant, rights come only from the newest charter that is proved to be in force.
// Membership is checked with every request.

// provedCharter is the newest charter that a session has found in force. It spares each request
// the verification of the saved chain.
type provedCharter struct {
	mu      sync.Mutex // once the session is open
	charter ledger.Charter
}

func (c *provedCharter) advance(to ledger.Charter) {
	if to.Number > c.charter.Number {
		c.charter = to
	}
}

// beginNode returns the charter by which a peer without a grant is let in.
//
// SPEC: Until that charter is proved, its new members are refused as busy
func (s *session) beginNode(p *volume.Stores) (ledger.Charter, error) {
	first, err := ledger.VerifyFirstCharter(s.signed)
	if err != nil {
		return first, err
	}
	s.proved = &provedCharter{charter: first}
	charter := s.inForce(p)
	if !s.behind() {
		s.charter, s.admitted = charter, charter.Admits(s.Keys.Cert.Operator)
	}
	_, named := s.charter.MemberByNode(s.peer)
	if _, member := charter.MemberByNode(s.peer); named && !member {
		return charter, fmt.Errorf("%w: rule set %d is not yet proved to be in force", shardrpc.ErrBusy, s.charter.Number)
	}
	return charter, nil
}

// admitNode lets in a peer without a grant: a member's node, or one of an operator that is or was admitted.
func (s *session) admitNode(ctx context.Context, p *volume.Stores) error {
	s.removed = false
	charter, err := s.beginNode(p)
	if _, member := charter.MemberByNode(s.peer); err != nil || member {
		return err
	}
	var operator ident.PublicKey
	if err := rpc.Aside(ctx, func() { operator = s.Operator(ctx, s.peer) }); err != nil {
		return err
	}
	if s.removed = !charter.Admits(operator); operator.IsZero() || s.removed && !s.wasAdmitted(p, operator) {
		return fmt.Errorf("%w: no grant", shardrpc.ErrForbidden)
	}
	return nil
}

// wasAdmitted reports whether a charter that is proved here admits an operator.
func (s *session) wasAdmitted(p *volume.Stores, operator ident.PublicKey) bool {
	if chain, err := p.Member.Chain(s.vault); err == nil && members.EverAdmitted(chain, operator) {
		return true
	}
	chain, _, err := members.StoredChain(p, s.vault)
	return err == nil && members.EverAdmitted(chain, operator)
}

// behind reports, while a session opens, whether a node has shown a later charter than is proved here.
func (s *session) behind() bool {
	return s.proved != nil && s.charter.Number > s.proved.charter.Number
}

// inForce returns the newest charter that is proved here now. It is for sessions of nodes only.
func (s *session) inForce(p *volume.Stores) ledger.Charter { return s.newestProved(p, s.proved) }

// newestProved advances c to the newest charter that is proved here now, and returns that.
func (s *session) newestProved(p *volume.Stores, c *provedCharter) ledger.Charter {
	c.mu.Lock()
	defer c.mu.Unlock()
	if chain, err := p.Member.Chain(s.vault); err == nil {
		c.advance(chain.Current())
	}
	c.advance(s.Learner.learned(s.vault))
	if p.Book.HasLink(s.vault, int(c.charter.Number)+1) {
		if chain, _, err := members.StoredChain(p, s.vault); err == nil {
			c.advance(chain.Current())
		}
	}
	return c.charter
}
