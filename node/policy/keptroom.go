package policy

import (
	"context"
	"fmt"
	"math"

	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/node/volume"
	"holdfast/p2p/network"
	"holdfast/p2p/shardrpc"
)

// This file holds the rule by which no participant of a closed network takes the last room from the others.
//
// SPEC: New data of a participant that uses more than an equal share of a node cannot take its last tenth from those who use less.

// keptPart is the largest kept room, as one part in so many of the capacity.
const keptPart = 10

// Use is what new bytes are for. It decides how much of the kept room they may take.
type Use int

// The uses.
const (
	NewData Use = iota // takes none of it
	Repair             // also of a drain; may take half of it
	Freeing            // serves to free space, and may take half of what is left of it
)

// shares is how a node's space is divided at one moment. All figures include the puts that have begun.
type shares struct {
	capacity, free int64
	users          []network.Participant
	used           map[ident.PublicKey]int64 // by participant
}

// equal returns a participant's equal share.
func (s shares) equal(p network.Participant) int64 {
	share := s.capacity / int64(len(s.users))
	if p.Quota > 0 {
		return min(share, p.Quota)
	}
	return share
}

// keptFrom returns the room that a participant leaves to the others.
//
// SPEC: The *kept room* is what the other users lack of their equal shares, but at most a tenth of the capacity.
func (s shares) keptFrom(payer network.Participant) (lacking int64) {
	for _, other := range s.users {
		if other.Key != payer.Key {
			lacking += max(s.equal(other)-s.used[other.Key], 0)
		}
	}
	return min(lacking, s.capacity/keptPart)
}

// left returns how many bytes the rule lets a participant add. Borrowed is what its writes that free space have added.
func (s shares) left(payer network.Participant, use Use, borrowed int64) int64 {
	kept := s.keptFrom(payer)
	if kept == 0 {
		return math.MaxInt64
	}
	switch use {
	case Repair:
		kept /= 2
	case Freeing: // the others may have filled most of the kept room, and a deletion must still be possible
		kept = min(kept, s.free+borrowed) / 2
	case NewData:
	}
	return max(s.equal(payer)-s.used[payer.Key], s.free-kept, 0)
}

// measure returns shares without users where the rule does not apply. The caller holds the lock, so a put that ends
// meanwhile is counted at least once.
func (c *closed) measure(ctx context.Context, p *volume.Stores, l *network.List) shares {
	users := l.Users()
	if len(users) < 2 || p.IsSeat() {
		return shares{}
	}
	s := shares{users: users, used: map[ident.PublicKey]int64{}}
	s.capacity, s.free = p.Space(ctx)
	for payer, stored := range c.usage(p, l) {
		s.used[payer] = max(stored.Bytes, stored.Shards*blockSize)
	}
	for payer, coming := range c.coming {
		s.used[payer] += coming
		s.free = max(s.free-coming, 0)
	}
	return s
}

// borrowed returns what a participant has added since its last write that did not serve to free space.
// The caller holds the lock.
func (c *closed) borrowed(s shares, payer ident.PublicKey) int64 {
	before, isFreeing := c.beforeFreeing[payer]
	if !isFreeing {
		return 0
	}
	return max(s.used[payer]-before, 0)
}

// checkKeptRoom judges a write, and notes an accepted one. The caller holds the lock.
func (c *closed) checkKeptRoom(s shares, payer network.Participant, use Use, size int64) error {
	used, borrowed := s.used[payer.Key], c.borrowed(s, payer.Key)
	if size > s.left(payer, use, borrowed) {
		return beyondShare{payer.Name, used, s.equal(payer)}
	}
	if use == Freeing {
		c.beforeFreeing[payer.Key] = used - borrowed
	} else {
		delete(c.beforeFreeing, payer.Key)
	}
	return nil
}

// beyondShare is shardrpc.ErrKeptRoom with its figures. An older program shows its text after that of a used-up quota.
type beyondShare struct {
	name        string
	used, share int64
}

func (b beyondShare) Error() string {
	const text = "%q uses %s of this node, and beyond an equal share of %s no one gets its last tenth"
	return fmt.Sprintf(text, b.name, prose.FormatSize(b.used), prose.FormatSize(b.share))
}

func (beyondShare) Unwrap() error { return shardrpc.ErrKeptRoom }

// LargestUser is the participant that uses the most of a node.
type LargestUser struct {
	Label string
	Bytes int64
	Left  int64 // what it may add before the kept room; math.MaxInt64 if no room is kept from it

	Vault   ident.CID // its largest one on this node
	Removed bool      // from the network
}

// LargestUser returns the zero value on a node that keeps no room, or holds no participant's data.
func (o *Policy) LargestUser(ctx context.Context, p *volume.Stores) (largest LargestUser) {
	if !o.Closed() {
		return largest
	}
	l := o.closed.List()
	if l == nil {
		return largest
	}
	o.closed.mu.Lock()
	defer o.closed.mu.Unlock()
	s := o.closed.measure(ctx, p, l)
	var payer network.Participant
	for _, one := range l.Participants() {
		if s.used[one.Key] > s.used[payer.Key] || payer.Key.IsZero() {
			payer = one
		}
	}
	if s.used[payer.Key] == 0 {
		return largest
	}
	largest = LargestUser{Label: payer.Label, Bytes: s.used[payer.Key], Left: math.MaxInt64, Removed: payer.State == network.Removed}
	usage := p.Book.VaultUsage()
	for vault, used := range usage {
		claimant, _ := l.OfOwner(o.closed.ownerOf(p, vault))
		if claimant.Key != payer.Key {
			continue
		}
		if o.decides(vault) {
			largest.Left = s.left(payer, NewData, 0)
		}
		if used.Bytes > usage[largest.Vault].Bytes {
			largest.Vault = vault
		}
	}
	return largest
}
