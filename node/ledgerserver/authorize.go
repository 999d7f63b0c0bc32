package ledgerserver

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/member"
	"holdfast/node/findings"
	"holdfast/node/members"
	"holdfast/node/metrics"
	"holdfast/node/policy"
	"holdfast/node/volume"
	"holdfast/p2p/ledgerrpc"
)

// Server is what this node offers as a member of vaults: the backend of the ledger
// protocol. It keeps no vote of its own: package member does. While the volume is
// not there it refuses everything, because the votes' locks went with it.
type Server struct {
	Volume    *volume.Volume
	OnRelease func(vault ident.CID)                                           // called when a release was certified, or taken back
	OnBehind  func()                                                          // called when this member was shown what it cannot follow
	OnAccept  func()                                                          // called when a new vault is kept
	Operator  func(ctx context.Context, peer ident.PublicKey) ident.PublicKey // whose node a peer is; zero for none
	Source    func(peer ident.PublicKey) string                               // the network that a peer is connected from
	Steps     member.Operator                                                 // judges the members' steps; nil wants none
	Peers     members.KnownPeers
	Policy    *policy.Policy
	Takeover  *findings.Takeover
	Losses    *LossChecker // nil where no holder can be asked
	Now       func() time.Time
	Meters    *metrics.Meters
	Log       *slog.Logger

	OnBehindIn func(vault ident.CID) // if not nil, called in place of OnBehind
	OnDamaged  func(vault ident.CID) // called when a release cannot be read; may be nil

	OnDiskError func(ctx context.Context, err error) // called before a request is refused because the disk is broken; may be nil

	OnCharter func(vault ident.CID) // called when another charter has come into force; may be nil
	OnNews    func()                // called after that too, and when a request or an opinion was accepted; may be nil

	MaxCharterBytes int // of one network's unlisted vaults; 0 for the default
}

var (
	_ ledgerrpc.Reader  = (*Server)(nil)
	_ ledgerrpc.Voter   = (*Server)(nil)
	_ ledgerrpc.Witness = (*Server)(nil)
	_ ledgerrpc.Placer  = (*Server)(nil)
)

// Admit judges a request before its parts are read.
//
// SPEC: Charters, heads, links and the records of requests, confirmations and drills are open to any peer that
// names the vault.
// Bodies, and the work of computing what is free, are for the vault's devices, members and holders, and for a peer
// with a grant that the owner has signed.
func (l *Server) Admit(ctx context.Context, r ledgerrpc.Request) error {
	return l.use(ctx, r.Vault, func(p *volume.Stores) error {
		switch r.Verb {
		case ledgerrpc.Entry, ledgerrpc.Body, ledgerrpc.Propose, ledgerrpc.Adopt, ledgerrpc.Place, ledgerrpc.Placements,
			ledgerrpc.Free, ledgerrpc.Consent, ledgerrpc.Moves, ledgerrpc.Placed, ledgerrpc.Audits, ledgerrpc.Holding, ledgerrpc.Loss, ledgerrpc.NotReadable:
			return l.known(ctx, p, r)
		case ledgerrpc.Freeze, ledgerrpc.Repair:
			return l.granted(p, r)
		case ledgerrpc.Endorse, ledgerrpc.Mandate:
			return onlyMembers(p, r)
		}
		return nil
	})
}

// known lets in whom the vault's owner or charter names.
func (l *Server) known(ctx context.Context, p *volume.Stores, r ledgerrpc.Request) error {
	charter, err := p.Member.Charter(r.Vault)
	if err != nil {
		return err
	}
	if !r.Grant.IsZero() {
		if l.guardianReads(charter, r) {
			return nil
		}
		return l.device(p, charter, r)
	}
	if _, ok := charter.MemberByNode(r.Peer); ok {
		return nil
	}
	if o := l.Operator(ctx, r.Peer); !o.IsZero() && (charter.Admits(o) || openToRemoved(p, r, o)) {
		return nil
	}
	return fmt.Errorf("%w: neither a device nor a node of this vault", ledger.ErrForbidden)
}

// granted lets in only devices. The owner's signature on a successor does not ask for a freeze: that
// of a request is public, and the owner may complete it much later, or never.
//
// SPEC: freeze is only for a peer with such a grant.
func (l *Server) granted(p *volume.Stores, r ledgerrpc.Request) error {
	charter, err := p.Member.Charter(r.Vault)
	if err != nil {
		return err
	}
	return l.device(p, charter, r)
}

// openToRemoved reports whether a removed operator asks for something that it still needs. Its nodes
// serve what they have, so they must hear of revocations, and must learn when they can be switched off.
//
// SPEC: Operators that only an earlier charter admits get the certified bodies of the owner's lane, to learn of revocations,
// and `held` and `placed`, to end a drain.
func openToRemoved(p *volume.Stores, r ledgerrpc.Request, operator ident.PublicKey) bool {
	chain, err := p.Member.Chain(r.Vault)
	if err != nil || !members.EverAdmitted(chain, operator) {
		return false
	}
	return r.Verb == ledgerrpc.Holding || r.Verb == ledgerrpc.Placed || r.Verb == ledgerrpc.Body && p.Member.IsOwnersBody(r.Vault, r.Name)
}

// askerIsRemoved reports whether a request comes from a node whose operator the charter does not admit.
func (l *Server) askerIsRemoved(ctx context.Context, p *volume.Stores, vault ident.CID) bool {
	peer := ledgerrpc.Asker(ctx)
	charter, err := p.Member.Charter(vault)
	if _, member := charter.MemberByNode(peer); err != nil || member || peer.IsZero() {
		return err != nil
	}
	o := l.Operator(ctx, peer)
	return !o.IsZero() && !charter.Admits(o)
}

func (l *Server) device(p *volume.Stores, charter ledger.Charter, r ledgerrpc.Request) error {
	grant, err := ledger.VerifyGrant(r.Grant, charter.Owner, charter.ID())
	switch {
	case err != nil:
		return fmt.Errorf("%w: the grant does not verify", ledger.ErrForbidden)
	case grant.Device != r.Peer:
		return fmt.Errorf("%w: the grant is another device's", ledger.ErrForbidden)
	case l.Peers.Expired(members.NewestGrant(p, r.Vault, grant), charter, l.Now()):
		return fmt.Errorf("%w: the grant has expired", ledger.ErrForbidden)
	case p.Member.Revoked(r.Vault, r.Peer) || p.Book.Revoked(r.Vault, r.Peer):
		return ledger.ErrRevoked
	}
	_ = p.Book.SetUser(r.Vault, func() string { return l.Source(r.Peer) }) // the next request tries again
	return nil
}
