package shardserver

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/traffic"
	"holdfast/node/volume"
	"holdfast/p2p/shardrpc"
	"holdfast/store/diskshare"
	"holdfast/store/logs"
	"holdfast/store/logstore"
)

// TakeLog implements shardrpc.LogSession. A session without a grant is open only to nodes of operators that some
// charter has admitted; removed ones must be able to hand over too.
func (s *session) TakeLog(ctx context.Context, n logs.Name, size int64, r io.Reader) error {
	if !s.steward() {
		return fmt.Errorf("%w: only nodes hand logs over", shardrpc.ErrForbidden)
	}
	return s.look(ctx, func(p *volume.Stores) error {
		giver, err := s.giver(ctx, p)
		if err != nil {
			return err
		}
		if !p.Logs.Has(s.vault, n) {
			release, err := s.reserveForCopy(ctx, p, size)
			if err != nil {
				return err
			}
			defer release()
		}
		r, done, err := s.receiving(ctx, traffic.ClassRepair, r)
		if err != nil {
			return err
		}
		defer done()
		if err := s.keepVault(p); err != nil {
			return err
		}
		h := logstore.Handover{Name: n, Size: size, Giver: giver, Enrolled: s.enrolled(p, n.Lane)}
		if n.IsStatement() {
			return s.takeStatement(ctx, p, h, untilGone{r, p.Gone})
		}
		return p.Logs.Take(ctx, s.vault, h, untilGone{r, p.Gone})
	})
}

// takeStatement charges a statement to the operator of its signer, who need not be the peer.
//
// SPEC: A member takes a statement only if a node of an operator that some charter has admitted has signed it.
func (s *session) takeStatement(ctx context.Context, p *volume.Stores, h logstore.Handover, r io.Reader) error {
	file, err := io.ReadAll(io.LimitReader(r, logs.MaxStatement+1))
	if err != nil {
		return err
	}
	stated, err := logs.VerifyStatement(s.vault, h.Name, file)
	if err != nil {
		return fmt.Errorf("%w: %w", shardrpc.ErrBadRequest, err)
	}
	signer, err := ledger.VerifyNodeCertificate(stated.Certificate)
	if err != nil || signer.Node != stated.Node {
		return fmt.Errorf("%w: the statement lacks its node's certificate", shardrpc.ErrBadRequest)
	}
	if !s.everAdmitted(p, signer.Operator) {
		return fmt.Errorf("%w: no rule set has admitted the statement's operator", shardrpc.ErrForbidden)
	}
	h.Giver = signer.Operator
	return p.Logs.Take(ctx, s.vault, h, bytes.NewReader(file))
}

// everAdmitted judges by the ledger, which a member has unless it has only just got its vote.
func (s *session) everAdmitted(p *volume.Stores, operator ident.PublicKey) bool {
	charters := []ledger.Charter{s.inForce(p)}
	if chain, err := p.Member.Chain(s.vault); err == nil {
		charters = append(charters, chain.Since(s.vault)...)
	}
	return slices.ContainsFunc(charters, func(c ledger.Charter) bool { return c.Admits(operator) })
}

// giver returns the peer's operator, if this node takes its logs. Two leaving nodes must not rely on each other.
//
// SPEC: Only a member that is not leaving takes a copy.
func (s *session) giver(ctx context.Context, p *volume.Stores) (ident.PublicKey, error) {
	charter := s.inForce(p)
	if _, member := charter.MemberByNode(s.Keys.Cert.Node); !member {
		return ident.PublicKey{}, fmt.Errorf("%w: this node is not a member of the vault", shardrpc.ErrForbidden)
	}
	if !s.Policy.TakesShards() {
		return ident.PublicKey{}, logs.ErrLeaving
	}
	if m, member := charter.MemberByNode(s.peer); member {
		return m.Operator, nil
	}
	operator := s.Operator(ctx, s.peer)
	if operator.IsZero() {
		return operator, fmt.Errorf("%w: the node's operator is not known", shardrpc.ErrForbidden)
	}
	return operator, nil
}

// reserveForCopy keeps copies from stopping a gateway, which alone can sweep them. The seats of a vault hand over at
// the same time, so the copies on their way count too.
//
// SPEC: A copy must leave room to close it and the node's own unclosed logs, and 2 MiB for the commit, on the volumes and in the quotas.
func (s *session) reserveForCopy(ctx context.Context, p *volume.Stores, size int64) (release func(), err error) {
	inQuotas, err := s.reserveNew(ctx, p, size, true, diskshare.Repair)
	if err != nil {
		return nil, err
	}
	arriving := s.copying.Add(size)
	release = func() {
		inQuotas()
		s.copying.Add(-size)
	}
	if err := s.roomAfterCopy(ctx, p, size, arriving); err != nil {
		release()
		return nil, err
	}
	return release, nil
}

// roomAfterCopy judges a copy. The arriving bytes include its own, which stand for its close.
func (s *session) roomAfterCopy(ctx context.Context, p *volume.Stores, size, arriving int64) error {
	own, all := p.Logs.Unclosed(s.vault)
	if err := p.RoomForLog(ctx, size, all+arriving+commitRoom); err != nil {
		return err
	}
	// A repair may exceed a merchant's quota, but the appends that follow may not.
	free := s.withinQuota(p, s.Policy.Remaining(ctx, p, s.charter).Quota)
	if free < size+own+arriving+commitRoom {
		return fmt.Errorf("%w: the rest of the vault's quota is kept for its gateway", logs.ErrFull)
	}
	return nil
}
