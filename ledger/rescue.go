package ledger

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
)

// How long a rescue waits at least outside test networks: with guardians, who approve it,
// and where the owner alone asks.
const (
	RescueCooling      = 30 * 24 * time.Hour
	RescueCoolingAlone = 60 * 24 * time.Hour
)

// RescueBody is the body of an entry of kind rescue: that of one of kind charter, and what
// makes up for the votes that are lost.
type RescueBody struct {
	CharterBody
	Request   ident.Signed   `cbor:"request"`             // of the owner, with the losses
	Approvals []ident.Signed `cbor:"approvals,omitempty"` // of as many guardians as the charter before needs
}

// Rescued is what a succession says if it is a rescue. The zero value says that it is none.
type Rescued struct {
	Request ident.CID
	Losses  []Loss
	Certain bool // no final entry can be left out while at most f members lie
}

// Encode returns b's bytes.
func (b RescueBody) Encode() ([]byte, error) {
	b.V = version
	p, err := wire.Encode(b)
	if err == nil && len(p) > MaxBody {
		err = fmt.Errorf("encode body: %w: %d bytes", ErrTooLarge, len(p))
	}
	return verified(p, err)
}

// readRescue verifies a body under the charter before: the owner has asked for the
// successor, guardians approve it, no quorum is left, and those who are left have frozen.
func readRescue(prev Charter, e Entry, body []byte) (Succession, error) {
	var b RescueBody
	if err := parse(labelBody, body, MaxBody, &b); err != nil {
		return Succession{}, err
	}
	r, err := VerifyRequest(b.Request, prev.ID())
	switch {
	case err != nil:
		return Succession{}, err
	case r.By != prev.Owner || r.Charter != prev.CID() || r.Successor != b.Charter.CID():
		return Succession{}, mismatch(LabelRequest, "successor %s of rule set %s", r.Successor, r.Charter)
	}
	losses, err := VerifyLosses(r.Losses, prev)
	if err != nil {
		return Succession{}, err
	}
	if !slices.EqualFunc(losses, e.Lost, func(l Loss, k ident.PublicKey) bool { return l.Operator == k }) {
		return Succession{}, invalid(LabelEntry, "the members it names are not those that lost their votes")
	}
	// SPEC: waited and passed are absent, and the base stays
	if b.Waited || b.Passed {
		return Succession{}, invalid(labelBody, "a rescue is marked as having waited like an ordinary change")
	}
	if err := verifyApprovals(b.Approvals, r, prev); err != nil {
		return Succession{}, err
	}
	// SPEC: freezes has at least t elements.
	s, err := readSuccession(prev.Electorate(e).Needing(len(b.Freezes)), e, body)
	if err == nil {
		err = checkRenewal(prev, s.Charter, losses)
	}
	if err != nil {
		return Succession{}, err
	}
	s.Rescued = Rescued{r.CID(), losses, len(b.Freezes) >= Proven(len(prev.Members))}
	return s, nil
}

// verifyApprovals checks that m guardians of a charter approve a request.
func verifyApprovals(signed []ident.Signed, r Request, ch Charter) error {
	seen := map[ident.PublicKey]bool{}
	for _, s := range signed {
		o, err := VerifyOpinion(s, Approve, r)
		if err != nil {
			return err
		}
		if _, ok := ch.Guardian(o.By); !ok {
			return fmt.Errorf("%w: %s is not a guardian", ErrForbidden, o.By)
		}
		seen[o.By] = true
	}
	if len(seen) < int(ch.Threshold) {
		return fmt.Errorf("%w: %d of %d approvals", ErrNotPassed, len(seen), ch.Threshold)
	}
	return nil
}

// checkRenewal holds that a rescue gives members other vote keys, to those who have lost
// theirs the ones that they have asked for, and changes nothing else.
func checkRenewal(prev, next Charter, losses []Loss) error {
	for _, l := range losses {
		if m, ok := next.Member(l.Operator); !ok || m.Vote != l.Next {
			return invalid(LabelCharter, "operator %s gets a vote key that it did not request", l.Operator)
		}
	}
	same := next
	same.Number, same.Vault, same.Prev, same.Created = prev.Number, prev.Vault, prev.Prev, prev.Created
	same.Keys, same.Mandate, same.Members = prev.Keys, prev.Mandate, slices.Clone(next.Members)
	for i, m := range same.Members {
		if was, ok := prev.Member(m.Operator); ok {
			same.Members[i].Vote, same.Members[i].Certified = was.Vote, was.Certified
		}
	}
	p, err := wire.Encode(prev)
	if err != nil {
		return err
	}
	q, err := wire.Encode(same)
	if err == nil && !bytes.Equal(p, q) {
		err = invalid(LabelCharter, "a rescue changes more than vote keys")
	}
	return err
}

// CheckRescueRequest decides whether a member takes a request for a rescue: no quorum is
// left, by losses of now, and the successor changes nothing but vote keys.
func CheckRescueRequest(ch Charter, r Request, next Charter, now time.Time) error {
	losses, err := VerifyLosses(r.Losses, ch)
	if err == nil {
		err = checkLossClocks(losses, now)
	}
	if err == nil {
		err = checkRenewal(ch, next, losses)
	}
	return err
}

// RescueWait returns how long a rescue of a charter cools off.
//
// SPEC: the charter's cooling-off, but at least 30 days, or 60 without guardians. In test-
// networks it is the charter's, doubled without guardians.
func (c Charter) RescueWait() time.Duration {
	wait, least := c.Terms().Cooling, RescueCooling
	if len(c.Guardians) == 0 {
		least = RescueCoolingAlone
	}
	if strings.HasPrefix(c.Network, "test-") {
		least = 0
		if len(c.Guardians) == 0 {
			least = 2 * wait
		}
	}
	return max(wait, least)
}

// Rescues reports whether a request asks for a rescue.
func (r Request) Rescues() bool { return len(r.Losses) > 0 }

// cooling returns how long a request cools off under the strictest terms that hold for it.
func (r Request) cooling(f Facts) time.Duration {
	if f.Ordered {
		return 0
	}
	if r.Rescues() {
		return max(f.Terms.Cooling, f.Charter.RescueWait())
	}
	return f.Terms.Cooling
}
