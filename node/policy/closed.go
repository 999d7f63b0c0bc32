package policy

import (
	"context"
	"fmt"
	"math"
	"sync"
	"sync/atomic"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/book"
	"holdfast/node/volume"
	"holdfast/p2p"
	"holdfast/p2p/network"
	"holdfast/p2p/shardrpc"
)

// This file holds what follows on a node from the list of a closed network, except for the kept room.
//
// SPEC: The list decides which nodes may connect, and who may put new data on a node. It never decides
// who reads, votes, recovers, changes a charter or deletes.

// Participants is the source of a closed network's list.
type Participants interface {
	List() *network.List // nil while it is lost
	Err() error
}

type closed struct {
	Participants
	named atomic.Pointer[map[ident.PublicKey]bool] // operators that the charters here name

	mu     sync.Mutex
	owners map[ident.CID]ident.PublicKey // a cache
	coming map[ident.PublicKey]int64     // bytes of puts that have begun, by participant

	beforeFreeing map[ident.PublicKey]int64 // what a participant used when it began to free space
}

// Follow makes this a node of a closed network. It is called before the node serves.
func (o *Policy) Follow(p Participants) {
	o.closed = &closed{
		Participants: p, owners: map[ident.CID]ident.PublicKey{}, coming: map[ident.PublicKey]int64{}, beforeFreeing: map[ident.PublicKey]int64{},
	}
	o.NoteNamed(nil)
}

// Closed reports whether the node belongs to a closed network.
func (o *Policy) Closed() bool { return o != nil && o.closed != nil }

// NoteNamed tells a closed node which operators are named by the charters that it holds.
func (o *Policy) NoteNamed(operators map[ident.PublicKey]bool) { o.closed.named.Store(&operators) }

// admit judges another node's certificate. Removed operators stay in: vaults may still count on them.
func (c *closed) admit(cert ledger.NodeCertificate) error {
	if c == nil {
		return nil
	}
	l := c.List()
	if l == nil {
		return nil // the list has to come from one of them
	}
	if p, _ := l.Participant(cert.Operator); p.Operator && !p.Void || (*c.named.Load())[cert.Operator] {
		return nil
	}
	return fmt.Errorf("%w: this network is closed; ask one of its operators for an invitation", p2p.ErrAdmission)
}

// decides reports whether the list has a say about a vault.
//
// SPEC: `node allow` and grants go before the list
func (o *Policy) decides(vault ident.CID) bool {
	if !o.Closed() {
		return false
	}
	_, allowed := o.allowance(vault)
	return !allowed
}

// CheckKept judges whether this node begins to keep the ledger or the charters of a vault. The error
// wraps shardrpc.ErrForbidden.
func (o *Policy) CheckKept(p *volume.Stores, charter ledger.Charter) error {
	if !o.decides(charter.ID()) || p.Book.HasShards(charter.ID()) {
		return nil
	}
	if l := o.closed.List(); l != nil {
		if _, claimed := l.OfOwner(charter.Owner); !claimed {
			return shardrpc.ErrUnclaimed
		}
	}
	return nil
}

const (
	repairMargin = 64 << 20 // what repair may add beyond twice a merchant's quota

	// A shard takes a block of the disk, however small it is.
	blockSize   = 4 << 10
	spareShards = 4096
)

// Write is a put or an append that adds bytes to a vault.
type Write struct {
	Steward ident.PublicKey // the node that repairs; zero for a device
	Use     Use
	Size    int64
}

// ReserveWrite judges a write, and counts its bytes until release is called.
func (o *Policy) ReserveWrite(ctx context.Context, p *volume.Stores, charter ledger.Charter, w Write) (release func(), err error) {
	if !o.decides(charter.ID()) {
		return func() {}, nil
	}
	l := o.closed.List()
	if l == nil && w.Steward.IsZero() {
		return nil, fmt.Errorf("%w: %v", shardrpc.ErrForbidden, o.closed.Err())
	}
	if l == nil {
		return func() {}, nil
	}
	payer, claimed := l.OfOwner(charter.Owner)
	by, listed := l.OfNode(w.Steward)
	// SPEC: Without such a claim, only this node and the nodes of operators that are not removed may repair.
	isOperator := listed && by.State != network.Removed
	vouched := isOperator || w.Steward == o.Certificate().Node
	switch {
	case !claimed && !vouched:
		return nil, shardrpc.ErrUnclaimed
	case payer.State == network.Removed && !vouched:
		return nil, shardrpc.ErrRemoved
	}
	return o.closed.reserve(ctx, p, l, payer, w)
}

// Left is what the list leaves to a vault's devices. A field is math.MaxInt64 where there is no limit.
type Left struct {
	Quota   int64 // of its merchant's quota
	NewData int64 // before the kept room
	Repair  int64 // the same for stewards
	Freeing int64 // and for writes that free space
}

// Remaining reserves nothing.
func (o *Policy) Remaining(ctx context.Context, p *volume.Stores, charter ledger.Charter) Left {
	left := Left{math.MaxInt64, math.MaxInt64, math.MaxInt64, math.MaxInt64}
	if !o.decides(charter.ID()) {
		return left
	}
	l := o.closed.List()
	if l == nil {
		return Left{}
	}
	c := o.closed
	c.mu.Lock()
	defer c.mu.Unlock()
	payer, _ := l.OfOwner(charter.Owner)
	if payer.Quota > 0 {
		left.Quota = payer.Quota - c.usage(p, l)[payer.Key].Bytes
	}
	s := c.measure(ctx, p, l)
	left.NewData, left.Repair = s.left(payer, NewData, 0), s.left(payer, Repair, 0)
	left.Freeing = s.left(payer, Freeing, c.borrowed(s, payer.Key))
	return left
}

// usage sums up each participant's vaults. The caller holds the lock.
func (c *closed) usage(p *volume.Stores, l *network.List) map[ident.PublicKey]book.Usage {
	byPayer := map[ident.PublicKey]book.Usage{}
	for vault, u := range p.Book.VaultUsage() {
		payer, _ := l.OfOwner(c.ownerOf(p, vault))
		all := byPayer[payer.Key]
		all.Bytes, all.Shards = all.Bytes+u.Bytes, all.Shards+u.Shards
		byPayer[payer.Key] = all
	}
	return byPayer
}

func (c *closed) reserve(ctx context.Context, p *volume.Stores, l *network.List, payer network.Participant, w Write) (release func(), err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.checkQuota(p, l, payer, w); err != nil {
		return nil, err
	}
	if err := c.checkKeptRoom(c.measure(ctx, p, l), payer, w.Use, w.Size); err != nil {
		return nil, err
	}
	c.coming[payer.Key] += w.Size
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.coming[payer.Key] -= w.Size
	}, nil
}

// checkQuota judges a merchant's write. The caller holds the lock.
//
// SPEC: A merchant's quota counts all its vaults on one node together.
func (c *closed) checkQuota(p *volume.Stores, l *network.List, payer network.Participant, w Write) error {
	quota := payer.Quota
	if quota == 0 {
		return nil
	}
	if !w.Steward.IsZero() {
		quota = 2*min(quota, 1<<61) + repairMargin
	}
	all := c.usage(p, l)[payer.Key]
	if used := all.Bytes + c.coming[payer.Key]; w.Size > quota-used || all.Shards >= spareShards+quota/blockSize {
		return fmt.Errorf("%w: %q uses %d of its %d bytes on this node", shardrpc.ErrMerchantQuota, payer.Name, used, quota)
	}
	return nil
}

// OwnerOf returns the owner of a vault on a closed node; zero if its charter cannot be read.
func (o *Policy) OwnerOf(p *volume.Stores, vault ident.CID) ident.PublicKey {
	o.closed.mu.Lock()
	defer o.closed.mu.Unlock()
	return o.closed.ownerOf(p, vault)
}

// ownerOf returns zero for a vault whose charter cannot be read. The caller holds the lock.
func (c *closed) ownerOf(p *volume.Stores, vault ident.CID) ident.PublicKey {
	if owner, ok := c.owners[vault]; ok {
		return owner
	}
	signed, err := p.KnownCharter(vault)
	if err != nil {
		return ident.PublicKey{}
	}
	first, err := ledger.VerifyFirstCharter(signed)
	if err != nil {
		return ident.PublicKey{}
	}
	if len(c.owners) > 2*book.MaxVaults {
		clear(c.owners)
	}
	c.owners[vault] = first.Owner
	return first.Owner
}
