package member

import (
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
// f+1 members count it.

// Left lists the shards of a segment that an operator may take over, as this node has found:
// nobody holds them, or those who do have lost them, or are to leave; and it is his turn. The
// holders' numbers are those of Custody, which it may call. Certified says since when a segment
// is stored of which nobody holds some shards; it may be zero for others. Nil finds none.
type Left func(s custody.Segment, by ident.PublicKey, certified time.Time) []int

// ErrKept says that a placement is about a shard that its holder keeps.
var ErrKept = errors.New("its holder keeps it")

// offer is how a placement has come here.
type offer struct {
	left Left
	from ident.PublicKey // operator of the member that counts it; zero for one that is new
}

// weigh decides whether a placement counts from now on. The caller holds v.placing.
func (v *vault) weigh(id ident.CID, r ledger.Receipt, c ledger.NodeCertificate, t offer) (sight, error) {
	if doubt := v.store.cfg.Doubt(); doubt != nil {
		return sight{}, fmt.Errorf("%w: %w", ledger.ErrClockDoubt, doubt)
	}
	now := ledger.Millis(v.store.cfg.Now())
	kept := v.mayTake(r, c, t.left)
	if kept == nil {
		return sight{since: now, found: true}, nil
	}
	if !errors.Is(kept, ErrKept) || t.from.IsZero() {
		return sight{}, kept
	}
	enough := false
	err := v.write(func(x index) (err error) {
		enough, err = x.hear(id, t.from, v.lastWith(t.from))
		return err
	})
	if err == nil && !enough {
		err = kept
	}
	return sight{since: now}, err
}

// mayTake returns nil if a receipt takes no shard from a holder that keeps it, and gives its
// operator no more than an even share.
func (v *vault) mayTake(r ledger.Receipt, c ledger.NodeCertificate, left Left) error {
	m, operators := custody.New(), v.inForce().Operators()
	segments, certified := map[ident.CID]custody.Segment{}, map[ident.CID]int64{}
	err := v.read(func(x index) error {
		if err := x.holders(m); err != nil {
			return err
		}
		at := x.custodian(m, v.chain())
		for _, sh := range r.Shards {
			if _, known := segments[sh.Segment]; known {
				continue
			}
			s, _, known, err := at.segment(sh.Segment)
			if err != nil {
				return err
			}
			segments[sh.Segment] = s
			if known && slices.Contains(s.Held, custody.Nowhere) {
				if certified[sh.Segment], err = at.certifiedSince(); err != nil {
					return err
				}
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	holder, free := m.Holder(custody.Holder{Node: c.Node, Operator: c.Operator, Zone: c.Zone}), map[ident.CID][]int{}
	for _, sh := range r.Shards {
		s := segments[sh.Segment]
		if _, asked := free[s.CID]; !asked && left != nil {
			free[s.CID] = left(s, c.Operator, ledger.Time(certified[s.CID]))
		}
		if !m.MayTake(s.Held, int(sh.Index), c.Operator, s.Code.Share(operators), free[s.CID]) {
			return fmt.Errorf("%w: shard %d of segment %s: %w", ledger.ErrReceipt, sh.Index, sh.Segment, ErrKept)
		}
		s.Held[sh.Index] = holder
	}
	return nil
}
