package shardserver

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/system/diskfault"
	"holdfast/ledger"
	"holdfast/node/identity"
	"holdfast/node/members"
	"holdfast/node/metrics"
	"holdfast/node/policy"
	"holdfast/node/traffic"
	"holdfast/node/volume"
	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
	"holdfast/store/logs"
	"holdfast/store/probe"
)

// This file holds the one rule of who may use a shelf.
//
// SPEC: A holder lets in the vault's devices, and the nodes of its members and admitted operators. A device is any
// key with a grant that the owner has signed.
// So the owner's key can let itself in. readers.go says which of these peers get any bytes.
//
// SPEC: A node may put only as a member of the newest proved charter, with the zero nonce, for a certified
// segment.
// It may ask for a receipt likewise. What it puts is charged to the vault, and to no device.

// Server is what this node offers to devices and members: the backend of the shard
// protocol.
type Server struct {
	Keys     identity.Keyring
	Volume   *volume.Volume
	Segments *members.SegmentChecker
	Policy   *policy.Policy
	Throttle *traffic.Throttle
	Now      func() time.Time
	Meters   *metrics.Meters
	Operator func(ctx context.Context, peer ident.PublicKey) ident.PublicKey // whose node a peer is; zero for none
	Source   func(peer ident.PublicKey) string                               // the network that a peer is connected from
	Peers    members.KnownPeers
	asked    traffic.ProofLimiter
	copying  atomic.Int64    // bytes of the copies of logs that are arriving
	Learner  *CharterLearner // of charters that a peer cannot show; nil: of none
	Building *Building       // nil: no rows are built

	// CheckDevices, if not nil, brings what is known of a vault's devices up to date before one is served.
	CheckDevices func(ctx context.Context, vault ident.CID)

	// OnClosed, if not nil, is told that a log of a vault was closed. It must not block.
	OnClosed func(vault ident.CID)

	// OnDiskError, if not nil, is called before a request is refused for a disk's error that no probe has found yet.
	OnDiskError func(ctx context.Context)
	// OnWriteError, if not nil, is called after that if a write has found the main disk broken, and the probe has not.
	OnWriteError func(ctx context.Context, err error)
}

var _ shardrpc.Backend = (*Server)(nil)

// Open implements shardrpc.Backend.
func (s *Server) Open(ctx context.Context, peer ident.PublicKey, vault ident.CID, c shardrpc.Credential) (shardrpc.Session, error) {
	v := &session{Server: s, vault: vault, peer: peer, signed: c.Charter, counts: new(atomic.Pointer[ledger.Grant])}
	v.subnet = sync.OnceValue(func() string { return s.Source(peer) })
	err := v.begin(ctx, c)
	if c.Newest.Defined() && v.charter.CID() != c.Newest || v.behind() {
		looked := false
		if err := rpc.Aside(ctx, func() { looked = s.Learner.charter(ctx, v) }); err != nil {
			return nil, err
		}
		if looked {
			err = v.begin(ctx, c)
		}
	}
	if err != nil {
		return nil, err
	}
	return v, nil
}

// OpenLocal opens a session of this node on its own shelf. Bandwidth limits do not apply to it,
// and it is safe for concurrent use.
func (s *Server) OpenLocal(ctx context.Context, vault ident.CID, c shardrpc.Credential) (shardrpc.Session, error) {
	own, err := s.Open(ctx, s.Keys.Cert.Node, vault, c)
	if err != nil {
		return nil, err
	}
	own.(*session).local = true
	return own, nil
}

// begin judges what the peer has shown, by what this node knows.
func (v *session) begin(ctx context.Context, c shardrpc.Credential) error {
	s, peer, vault := v.Server, v.peer, v.vault
	return s.Volume.Use(ctx, func(p *volume.Stores) (err error) {
		if v.signed.IsZero() {
			if v.signed, err = p.KnownCharter(vault); err != nil {
				return err
			}
		}
		if v.charter, v.admitted, err = s.admit(p, vault, v.signed, c); err != nil {
			return err
		}
		if c.Grant.IsZero() {
			err = v.admitNode(ctx, p)
		} else {
			v.shown, err = granted(v.charter, peer, c.Grant)
		}
		if err != nil {
			return err
		}
		if p.Book.HasShards(vault) {
			// A book that was replaced has lost the charter, without which no shard leaves and no
			// drain ends. If it cannot be written now, the next session tries again.
			_ = p.Book.KeepCharter(vault, v.signed, "")
			_ = p.Book.KeepShown(v.charter)
		}
		if err := v.allowed(p); err != nil || v.steward() {
			return err
		}
		_ = p.Book.SetUser(vault, func() string { return s.Source(peer) }) // the next session tries again
		return nil
	})
}

// admit verifies that charters are the vault's, and that this node may hold for it. It
// returns the newest that is known, and whether that admits this node's operator: one
// that only an earlier charter admits keeps what it has, and serves it.
//
// That a successor is in force is not asked here: what it lets a device do, the owner
// could let it do by a grant. Members judge receipts, and nothing that is certified is
// let go of by it. A node's rights need more: see inforce.go.
func (s *Server) admit(p *volume.Stores, vault ident.CID, signed ident.Signed, c shardrpc.Credential) (newest ledger.Charter, admitted bool, err error) {
	first, err := ledger.VerifyFirstCharter(signed)
	switch {
	case err != nil:
		return first, false, fmt.Errorf("%w: the rule set does not verify", shardrpc.ErrForbidden)
	case first.ID() != vault:
		return first, false, fmt.Errorf("%w: the rule set is another vault's", shardrpc.ErrForbidden)
	case first.Network != s.Keys.Cert.Network:
		return first, false, fmt.Errorf("%w: the vault belongs to network %s", shardrpc.ErrForbidden, first.Network)
	}
	charters, err := following(first, c.Successors)
	if err != nil {
		return first, false, err
	}
	s.Learner.shown(p, charters[len(charters)-1])
	if chain, err := p.Member.Chain(vault); err == nil && chain.Len() > len(charters) {
		charters = chain.Since(chain.ID())
	}
	unshown := c.Newest.Defined() && charters[len(charters)-1].CID() != c.Newest
	if unshown || c.Grant.IsZero() && p.Book.HasLink(vault, len(charters)+1) {
		if chain, _, err := members.StoredChain(p, vault); err == nil && chain.Len() > len(charters) {
			charters = chain.Since(chain.ID())
		}
	}
	ever := slices.ContainsFunc(charters, func(ch ledger.Charter) bool { return ch.Admits(s.Keys.Cert.Operator) })
	if !ever {
		return first, false, fmt.Errorf("%w: the rule set does not admit this operator", shardrpc.ErrForbidden)
	}
	newest = charters[len(charters)-1]
	return newest, newest.Admits(s.Keys.Cert.Operator), nil
}

// following verifies that each successor follows the charter before it.
func following(first ledger.Charter, successors []ident.Signed) ([]ledger.Charter, error) {
	charters := []ledger.Charter{first}
	for i, signed := range successors {
		next, err := ledger.VerifyNextCharter(signed, charters[i])
		if err != nil {
			return nil, fmt.Errorf("%w: rule set %d does not verify", shardrpc.ErrForbidden, i+2)
		}
		charters = append(charters, next)
	}
	return charters, nil
}

// granted verifies the grant that a peer shows.
func granted(charter ledger.Charter, peer ident.PublicKey, signed ident.Signed) (ledger.Grant, error) {
	grant, err := ledger.VerifyGrant(signed, charter.Owner, charter.ID())
	switch {
	case err != nil:
		return grant, fmt.Errorf("%w: the grant does not verify", shardrpc.ErrForbidden)
	case grant.Device != peer:
		return grant, fmt.Errorf("%w: the grant is another device's", shardrpc.ErrForbidden)
	}
	return grant, nil
}

// session is one device, or one holder's node, in one vault.
type session struct {
	*Server
	vault    ident.CID
	charter  ledger.Charter // the newest that is known or was shown
	proved   *provedCharter // nil for a device
	admitted bool           // this node, by that charter
	signed   ident.Signed   // the first charter
	peer     ident.PublicKey
	subnet   func() string // the peer's, as at the session's first transfer
	shown    ledger.Grant  // by a device; zero for a node
	counts   *atomic.Pointer[ledger.Grant]
	removed  bool // the peer's operator: only an earlier charter admits it
	local    bool // the peer is this node itself: nothing goes over the network
}

// steward reports whether the peer has come as a node, not as a device. It is charged
// with nothing: what it puts is put in the name of the zero device.
func (s *session) steward() bool { return s.shown.Device.IsZero() }

// device is in whose name the peer puts.
func (s *session) device() ident.PublicKey { return s.shown.Device }

// grant is what the device may do, as this node knew it when it was last asked for
// something. See node/members/devicegrant.go.
func (s *session) grant() ledger.Grant { return *s.counts.Load() }

// allowed judges what can have ended since the session began.
func (s *session) allowed(p *volume.Stores) error {
	grant := members.NewestGrant(p, s.vault, s.shown)
	s.counts.Store(&grant)
	switch {
	case s.steward():
		return nil
	case s.Peers.Expired(grant, s.charter, s.Now()):
		return fmt.Errorf("%w: the grant has expired", shardrpc.ErrForbidden)
	case p.Member.Revoked(s.vault, s.peer) || p.Book.Revoked(s.vault, s.peer):
		return shardrpc.ErrRevoked
	}
	return nil
}

// writer judges, besides, whether the peer may add with a nonce.
func (s *session) writer(nonce shardrpc.Nonce) error {
	if err := s.Policy.CheckNotEvicted(s.vault); err != nil {
		return err
	}
	switch {
	case !s.admitted:
		return fmt.Errorf("%w: the rule set does not admit this operator any more", shardrpc.ErrForbidden)
	case s.steward() && nonce != shardrpc.Nonce{}:
		return fmt.Errorf("%w: members cannot make commits", shardrpc.ErrForbidden)
	case !s.steward() && !s.grant().Rights.CanAppend():
		return fmt.Errorf("%w: the device may not add", shardrpc.ErrForbidden)
	}
	return nil
}

// repairs judges whether a steward may add shards of these segments: a member's node, by
// the newest charter that this node knows now. Of a device it asks nothing.
func (s *session) repairs(ctx context.Context, p *volume.Stores, segments ...ident.CID) error {
	if !s.steward() {
		return nil
	}
	charter := s.inForce(p)
	if _, member := charter.MemberByNode(s.peer); !member {
		return fmt.Errorf("%w: only members' nodes may repair", shardrpc.ErrForbidden)
	}
	return s.Segments.CheckCertified(ctx, p, charter, segments)
}

// use is Volume.Use for as long as the peer is allowed.
//
// SPEC: A node of an operator that only an earlier charter admits may use `has` and `handover`, and nothing else.
func (s *session) use(ctx context.Context, f func(p *volume.Stores) error) error {
	if s.removed {
		return fmt.Errorf("%w: the operator was removed", shardrpc.ErrForbidden)
	}
	return s.look(ctx, f)
}

// look is use for a request that is also open to a removed operator.
func (s *session) look(ctx context.Context, f func(p *volume.Stores) error) error {
	if !s.steward() && s.CheckDevices != nil {
		if err := rpc.Aside(ctx, func() { s.CheckDevices(ctx, s.vault) }); err != nil {
			return err
		}
	}
	err := s.Volume.Use(ctx, func(p *volume.Stores) error {
		if err := s.allowed(p); err != nil {
			return err
		}
		return f(p)
	})
	if s.OnDiskError != nil && isNewDiskError(err) {
		s.OnDiskError(ctx)
	}
	return s.unlessFailing(ctx, err)
}

// unlessFailing turns a refused write into the refusal of an absent volume, if a fault of the disk is its cause.
//
// SPEC: A node whose disk takes no writes, and is not full, gives refusal 17 in place of 13.
func (s *session) unlessFailing(ctx context.Context, refusal error) error {
	isUnwritable := errors.Is(refusal, store.ErrUnwritable)
	if !isUnwritable && !errors.Is(refusal, store.ErrFull) && !errors.Is(refusal, logs.ErrFull) {
		return refusal
	}
	if fault := s.Volume.Fault(); fault != nil {
		return fmt.Errorf("%w: %w", store.ErrPaused, fault)
	}
	isBroken := diskfault.Of(refusal).IsBroken()
	if !isBroken && isUnwritable {
		return fmt.Errorf("%w: its disk takes no writes", store.ErrPaused)
	}
	if !isBroken {
		return refusal
	}
	failed, hasPath := errors.AsType[*fs.PathError](refusal)
	// A probe writes elsewhere, and may succeed. The path tells the main disk from another volume's.
	if s.OnWriteError != nil && hasPath && strings.HasPrefix(failed.Path, s.Volume.Dir+string(filepath.Separator)) {
		s.OnWriteError(ctx, failed)
	}
	return fmt.Errorf("%w: its disk is failing", store.ErrPaused)
}

func isNewDiskError(err error) bool {
	_, isKnown := errors.AsType[*probe.Fault](err)
	kind := probe.KindOf(err)
	return !isKnown && kind != 0 && kind != probe.Full
}
