package member

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
)

// This file holds the rule by which a member counts a later placement.
//
// A member counts a later placement only if it has found itself that the shard was
// lost, or its holder is to leave, and that it is the new holder's turn to take it over, or if
// f+1 members count it or vouch for it.
//
// A node may sign again for a shard that it holds, so that members who count different receipts
// of it come to share one. It may not once the shard is lost or is to leave: the newest receipt
// wins, so it would outdate every repair. Signing again is no finding. Members differ in no receipt
// of an entry's body, or from before they knew the segment, so these need no repeat. One could only
// undo a move that this member has missed.
//
// A receipt that moves a shard must be recent, also if another member tells it. A node erases a copy
// that members place elsewhere, so an old receipt that nobody counted proves nothing.

// Left lists the shards of a segment that an operator may take over, as this node has found:
// nobody holds them, or those who do have lost them, or are to leave; and it is his turn. The
// holders' numbers are those of Custody, which it may call. Certified says since when a segment
// is stored of which nobody holds some shards; it may be zero for others. The zero operator
// asks for all such shards, whoever's turn it is. Nil finds none.
type Left func(s custody.Segment, by ident.PublicKey, certified time.Time) []int

// ErrKept says that a placement is about a shard that its holder keeps.
var ErrKept = errors.New("its current holder still has it")

// errRepeated says that the node of a placement holds all of its shards already, and may
// not sign again for some.
var errRepeated = fmt.Errorf("%w: %w", ledger.ErrReceipt, ErrKept)

// offer is how a placement has come here.
type offer struct {
	left Left
	from ident.PublicKey // operator of the member that counts it; zero for one that is new

	asked   bool // members were asked to vouch for it, and only their answers count
	answers []Shown
}

// weigh decides whether a placement counts from now on. The caller holds v.placing.
func (v *vault) weigh(id ident.CID, r ledger.Receipt, c ledger.NodeCertificate, t offer) (sight, error) {
	if doubt := v.store.cfg.Doubt(); doubt != nil {
		return sight{}, fmt.Errorf("%w: %w", ledger.ErrClockDoubt, doubt)
	}
	now := ledger.Millis(v.store.cfg.Now())
	found, moves, kept := v.mayTake(r, c, t.left)
	if moves && r.Time < now-ledger.OldestLater.Milliseconds() {
		kept = fmt.Errorf("%w: it is too old to move a shard: %w", ledger.ErrReceipt, ErrKept)
	}
	late := v.chain().CheckLate(r)
	if late != nil {
		if _, member := v.inForce().Member(t.from); !member {
			return sight{}, late
		}
		kept = cmp.Or(kept, fmt.Errorf("%w: %w", late, ErrKept)) // no finding of its own makes up for it
	}
	if kept == nil {
		return sight{since: now, found: found}, nil
	}
	if !errors.Is(kept, ErrKept) || t.from.IsZero() {
		return sight{}, kept
	}
	witnesses := v.told
	if t.asked {
		witnesses = v.vouched
	}
	enough, err := witnesses(id, r, c, t)
	if err == nil && !enough {
		err = kept
	}
	return sight{since: now, found: found && late == nil}, err
}

// told notes that a member counts a receipt, and reports whether enough do.
func (v *vault) told(id ident.CID, r ledger.Receipt, c ledger.NodeCertificate, t offer) (enough bool, err error) {
	err = v.write(func(x index) error {
		ch := v.lastWith(t.from)
		witnessed, err := x.witnessed(r, v.chain(), ch)
		if err == nil && witnessed {
			enough, err = x.hear(id, c.Operator, t.from, ch)
		}
		return err
	})
	return enough, err
}

// mayTake returns nil if a receipt takes no shard from a holder that keeps it, and gives its
// operator no more than an even share. Found is false if it repeats a placement that this member
// has only heard of. Moves is true if it may give its node a shard that the node does not hold.
func (v *vault) mayTake(r ledger.Receipt, c ledger.NodeCertificate, left Left) (found, moves bool, err error) {
	n, err := v.readNamed(r)
	if err != nil {
		return false, false, err
	}
	if left == nil {
		left = func(custody.Segment, ident.PublicKey, time.Time) []int { return nil }
	}
	holder, free := n.m.Holder(custody.Holder{Node: c.Node, Operator: c.Operator, Zone: c.Zone}), map[ident.CID][]int{}
	fresh, found, err := n.withoutRepeats(r.Shards, holder, left)
	if err != nil {
		return false, false, err
	}
	operators := v.inForce().Operators()
	for _, sh := range fresh {
		s := n.segments[sh.Segment]
		if _, asked := free[s.CID]; !asked {
			free[s.CID] = left(s, c.Operator, ledger.Time(n.certified[s.CID]))
		}
		if !n.m.MayTake(s.Held, int(sh.Index), c.Operator, s.Code.Share(operators), free[s.CID]) {
			return false, false, fmt.Errorf("%w: shard %d of segment %s: %w", ledger.ErrReceipt, sh.Index, sh.Segment, ErrKept)
		}
		s.Held[sh.Index] = holder
	}
	return found, len(fresh) > 0, nil
}

// namedSegments is what a member knows of the segments that a receipt names.
type namedSegments struct {
	m         *custody.Map // holders only
	segments  map[ident.CID]custody.Segment
	certified map[ident.CID]int64    // ms, of segments with shards that have no holder
	heard     map[custody.Shard]bool // placed by a receipt that counts on the word of others
	seen      map[custody.Shard]bool // placed by a later receipt from this member's time
}

func (v *vault) readNamed(r ledger.Receipt) (namedSegments, error) {
	n := namedSegments{custody.New(), map[ident.CID]custody.Segment{}, map[ident.CID]int64{}, map[custody.Shard]bool{}, map[custody.Shard]bool{}}
	return n, v.read(func(x index) error {
		if err := x.holders(n.m); err != nil {
			return err
		}
		at := x.custodian(n.m, v.chain())
		for _, sh := range r.Shards {
			if _, known := n.segments[sh.Segment]; known {
				continue
			}
			s, by, known, err := at.segment(sh.Segment)
			if err != nil {
				return err
			}
			n.segments[sh.Segment] = s
			for row, claim := range by {
				if !claim.Receipt.Defined() {
					continue
				}
				e, err := x.entered(claim.Receipt)
				if err != nil {
					return err
				}
				shard := custody.Shard{Segment: s.CID, Index: row}
				n.heard[shard], n.seen[shard] = !e.found, claim.Time+ledger.OldestLater.Milliseconds() >= at.rec.Seen
			}
			if known && slices.Contains(s.Held, custody.Nowhere) {
				if n.certified[sh.Segment], err = at.certifiedSince(ledger.Millis(v.store.cfg.Now())); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

func holds(s custody.Segment, row, holder int) bool {
	return holder != custody.Nowhere && row < len(s.Held) && s.Held[row] == holder
}

// lost reports whether the holder of a shard has lost it, or is to leave.
func (n namedSegments) lost(s custody.Segment, row int, left Left) bool {
	return slices.Contains(left(s, ident.PublicKey{}, ledger.Time(n.certified[s.CID])), row)
}

// withoutRepeats returns the shards that a holder does not have yet, and whether it has the others
// by this member's own finding. If one of those may not be repeated, the error is errRepeated,
// or ErrKept where new shards come with it: the steward then offers smaller receipts.
//
// SPEC: A shard that is already with the node is there by a later placement, dated at most an hour before
// the member first saw the segment, and is not lost or to be moved
func (n namedSegments) withoutRepeats(shards []ledger.ReceiptShard, holder int, left Left) (fresh []ledger.ReceiptShard, found bool, err error) {
	found, barred := true, false
	for _, sh := range shards {
		s, row := n.segments[sh.Segment], int(sh.Index)
		if !holds(s, row, holder) {
			fresh = append(fresh, sh)
			continue
		}
		shard := custody.Shard{Segment: s.CID, Index: row}
		found = found && !n.heard[shard]
		barred = barred || !n.seen[shard]
		barred = barred || n.lost(s, row, left)
	}
	// SPEC: The receipt names at most 64 such shards
	barred = barred || len(shards)-len(fresh) > ledger.MaxRepeated
	switch {
	case !barred:
		return fresh, found, nil
	case len(fresh) == 0:
		return nil, false, errRepeated
	}
	return nil, false, fmt.Errorf("%w: it repeats a shard that its node has lost, is to give up or needs no receipt for: %w", ledger.ErrReceipt, ErrKept)
}
