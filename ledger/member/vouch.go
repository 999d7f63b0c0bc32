package member

import (
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
)

// This file holds the rule by which a member learns of a move of which no f+1 members count the same
// receipt. A liar can fetch repeats from the new holder, and give each member another one.
//
// The asker tells what it counts, and with the liars that is enough for all. So a receipt that may be newer than
// any that an honest member counts needs a quorum that has seen no later move: of every quorum that has
// counted a repair, that includes an honest member.
//
// Nothing of it is remembered: what a member vouches for today may undo a move tomorrow.

// Shown is what a member counts for some shards: for each the newest receipt of each operator.
type Shown struct {
	Operator ident.PublicKey // the member's
	claims   map[ledger.ReceiptShard][]claim
}

// claim is a later receipt, for one of its shards.
type claim struct {
	ledger.Placing
	node, operator ident.PublicKey
}

func claimOf(id ident.CID, r ledger.Receipt, c ledger.NodeCertificate) claim {
	return claim{ledger.Placing{Time: r.Time, Receipt: id}, c.Node, c.Operator}
}

// NewShown returns the empty answer of a member about shards.
func NewShown(operator ident.PublicKey, shards []ledger.ReceiptShard) Shown {
	s := Shown{operator, map[ledger.ReceiptShard][]claim{}}
	for _, sh := range shards {
		s.claims[sh] = nil
	}
	return s
}

// Segments returns those that the member is to be asked about, sorted.
func (s Shown) Segments() (segments []ident.CID) {
	for sh := range s.claims {
		segments = append(segments, sh.Segment)
	}
	slices.SortFunc(segments, ident.CID.Compare)
	return slices.Compact(segments)
}

// Add verifies a placement and adds it. After an error the answer is of no use: what is missing may be a move.
func (s Shown) Add(chain ledger.Chain, l ledger.Placement) error {
	r, c, err := chain.VerifyCounted(l)
	if err != nil {
		return err
	}
	this := claimOf(l.Receipt.CID(), r, c)
	for _, sh := range r.Shards {
		list, asked := s.claims[sh]
		if !asked {
			continue
		}
		if i := slices.IndexFunc(list, this.sameOperator); i < 0 {
			s.claims[sh] = append(list, this)
		} else if this.Newer(list[i].Placing) {
			list[i] = this
		}
	}
	return nil
}

func (c claim) sameOperator(d claim) bool { return c.operator == d.operator }

// of returns the receipt for a shard that is of the same operator as another.
func (s Shown) of(sh ledger.ReceiptShard, like claim) (claim, bool) {
	list := s.claims[sh]
	if i := slices.IndexFunc(list, like.sameOperator); i >= 0 {
		return list[i], true
	}
	return claim{}, false
}

// after reports whether another holder has a newer receipt for a shard.
func (s Shown) after(sh ledger.ReceiptShard, c claim) bool {
	return slices.ContainsFunc(s.claims[sh], func(x claim) bool {
		return (x.node != c.node || x.operator != c.operator) && x.Newer(c.Placing)
	})
}

// hearing is what is known of the shards of one receipt.
type hearing struct {
	receipt claim
	late    bool // see ledger.Chain.CheckLate
	own     Shown
	answers []Shown
	faults  int
}

// vouches reports whether the receipt would change nothing in what a member counts for a shard.
//
// SPEC: A member vouches if, for every shard, its newest receipt of that operator is of the same node.
func (h hearing) vouches(s Shown, sh ledger.ReceiptShard) bool {
	theirs, ok := s.of(sh, h.receipt)
	if !ok {
		return false
	}
	newer := h.receipt.Newer(theirs.Placing)
	if theirs.node != h.receipt.node { // it has moved on within the operator, which must count here first
		mine, ok := h.own.of(sh, h.receipt)
		return !newer && ok && mine.Newer(h.receipt.Placing)
	}
	if !newer {
		return true
	}
	// SPEC: Where the placement is newer than that, no other node's receipt may follow the member's, in its answer, in f+1 answers, or with the asker
	//
	// One that follows the placement too may have replaced an earlier one, which others still count.
	if h.late || s.after(sh, theirs) || h.own.after(sh, theirs) {
		return false
	}
	against := map[ident.PublicKey]bool{}
	for _, other := range h.answers {
		if other.after(sh, theirs) {
			against[other.Operator] = true
		}
	}
	return len(against) <= h.faults
}

// renews reports whether the receipt is newer than its operator's that a member counts for a shard.
func (h hearing) renews(s Shown, sh ledger.ReceiptShard) bool {
	theirs, _ := s.of(sh, h.receipt)
	return h.receipt.Newer(theirs.Placing)
}

// AdoptVouched is AdoptPlacement for one that stays ErrKept. It counts if so many members vouch for it,
// in answers that they have just given about all of its shards, that one of them is honest.
func (s *Store) AdoptVouched(vault ident.CID, l ledger.Placement, from ident.PublicKey, answers []Shown, left Left) error {
	return s.adoptPlacement(vault, l, offer{left: left, from: from, asked: true, answers: answers})
}

// vouched reports whether enough members of the teller's charter vouch for a receipt. The caller holds v.placing.
func (v *vault) vouched(id ident.CID, r ledger.Receipt, c ledger.NodeCertificate, t offer) (bool, error) {
	ch := v.lastWith(t.from)
	h := hearing{receipt: claimOf(id, r, c), late: v.chain().CheckLate(r) != nil, faults: ch.Faults()}
	for _, s := range t.answers {
		if _, member := ch.Member(s.Operator); member {
			h.answers = append(h.answers, s)
		}
	}
	if len(h.answers) <= h.faults {
		return false, nil
	}
	if needed, err := v.mayVouch(r, c, ch, t.left); err != nil || !needed {
		return false, err
	}
	var err error
	if h.own, err = v.shown(r.Shards); err != nil {
		return false, err
	}
	vouchers, asNew := map[ident.PublicKey]bool{}, map[ident.PublicKey]bool{}
	for _, s := range h.answers {
		if slices.ContainsFunc(r.Shards, func(sh ledger.ReceiptShard) bool { return !h.vouches(s, sh) }) {
			continue
		}
		vouchers[s.Operator] = true
		if !slices.ContainsFunc(r.Shards, func(sh ledger.ReceiptShard) bool { return h.renews(s, sh) }) {
			asNew[s.Operator] = true
		}
	}
	// SPEC: unless f+1 vouch with receipts that are at least as new, the vouchers and the asker must be a quorum.
	if len(asNew) <= h.faults && len(vouchers)+1 < ch.Quorum() {
		return false, nil
	}
	return len(vouchers) > h.faults, nil
}

// mayVouch reports whether the members of a charter may vouch for a receipt. All would for any repeat,
// also for one that outdates a repair.
//
// SPEC: The placement must name a shard that is new to the node, and repeat none that is lost or to be moved.
func (v *vault) mayVouch(r ledger.Receipt, c ledger.NodeCertificate, ch ledger.Charter, left Left) (needed bool, err error) {
	n, err := v.readNamed(r)
	if err != nil {
		return false, err
	}
	holder, fresh := n.m.Holder(custody.Holder{Node: c.Node, Operator: c.Operator, Zone: c.Zone}), false
	for _, sh := range r.Shards {
		s, row := n.segments[sh.Segment], int(sh.Index)
		if !holds(s, row, holder) {
			fresh = true
		} else if left != nil && n.lost(s, row, left) {
			return false, nil
		}
	}
	err = v.read(func(x index) (err error) {
		needed, err = x.witnessed(r, v.chain(), ch)
		return err
	})
	return needed && fresh, err
}

// shown returns what this member counts. The caller holds v.placing.
func (v *vault) shown(shards []ledger.ReceiptShard) (Shown, error) {
	s := NewShown(ident.PublicKey{}, shards)
	_, err := v.placements(s.Segments(), func(l ledger.Placement) error {
		if err := s.Add(v.chain(), l); err != nil {
			return fmt.Errorf("placement %s: %w", l.Receipt.CID(), err)
		}
		return nil
	})
	return s, err
}

// Counts reports whether all of some later receipts count here.
func (s *Store) Counts(vault ident.CID, receipts ...ident.CID) (all bool, err error) {
	v, err := s.vault(vault)
	if err != nil {
		return false, err
	}
	err = v.read(func(x index) error {
		all = !slices.ContainsFunc(receipts, func(id ident.CID) bool { return x.get(receiptsBucket, id.Bytes()) == nil })
		return nil
	})
	return all, err
}
