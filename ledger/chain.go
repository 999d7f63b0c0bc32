package ledger

import (
	"fmt"
	"slices"
	"time"

	"holdfast/internal/ident"
)

// Chain is the charters of a vault that have been in force, each verified under the
// one before, and where each starts in every lane. It is a value: Append returns
// another. The zero value is no chain.
type Chain struct{ steps []step }

// step is one charter. The first has no link.
type step struct {
	signed    ident.Signed
	charter   Charter
	operators int         // that it admits
	starts    []LaneStart // sorted by lane
	base      *base       // whose operators Waiting counts from
	marked    *base       // whose members CheckSuccession counts from
	era       Era         // see beginsEra
	waited    bool        // a request for it had passed
	mayFork   bool        // see MayFork
	since     time.Time   // of the link's certificate
	earliest  time.Time   // see Earliest
	link      Link        // with body and acks
}

// NewChain begins a chain with a vault's first charter.
func NewChain(first ident.Signed) (Chain, error) {
	ch, err := VerifyFirstCharter(first)
	if err != nil {
		return Chain{}, err
	}
	return Chain{[]step{{signed: first, charter: ch, operators: ch.Operators(), base: newBase(ch), marked: newBase(ch)}}}, nil
}

// ParseChain makes a chain of the first charter and the links of its successors, in
// order, as Append takes them.
func ParseChain(first ident.Signed, successors []Link) (Chain, error) {
	c, err := NewChain(first)
	for _, l := range successors {
		if err != nil {
			break
		}
		c, err = c.Append(l)
	}
	return verified(c, err)
}

// Append returns c and a charter that follows the one in force. The link holds the
// entry, its certificate, its body, and acks of a quorum, all under the charter in
// force. What is missing is ErrNoQuorum or ErrInvalid; whether a charter that lowers
// protection had waited long enough, those who voted for it have judged.
func (c Chain) Append(l Link) (Chain, error) {
	now := c.last()
	e, cert, err := l.Verify(now.charter)
	if err != nil {
		return Chain{}, err
	}
	switch {
	case len(l.Acks) == 0:
		return Chain{}, fmt.Errorf("entry %s: %w: no acks", e.CID(), ErrNoQuorum)
	case l.Body == nil:
		return Chain{}, invalid(labelLink, "a rule set without its body")
	}
	eff, err := ReadEffect(now.charter, e, l.Body)
	if err != nil {
		return Chain{}, err
	}
	s := eff.Succession
	if err := c.CheckSuccession(s); err != nil {
		return Chain{}, err
	}
	next := step{
		signed: s.Signed, charter: s.Charter, operators: s.Charter.Operators(), starts: s.Starts,
		era: now.era, since: cert.Time(), link: l,
	}
	next.waited = s.Waited || s.Passed || s.Rescued.Request.Defined()
	forgeable := now.charter.Follows() || quorumsMayPart(c.Base(), now.charter)
	next.mayFork = e.Kind != KindRescue && forgeable
	next.earliest = now.earliest
	if e.Kind != KindRescue && absent(now.charter, c.Base()) == 0 {
		next.earliest = next.since
	}
	next.base = now.base.after(now.charter, s.Charter)
	next.marked = now.marked.withReturned(now.charter).after(now.charter, s.Charter)
	if s.Waited {
		next.marked = newBase(s.Charter)
	}
	if c.movesBase(s, next.waited) {
		next.base = newBase(s.Charter)
	}
	if beginsEra(next.base.charter, now.charter, s.Charter) {
		next.era++
	}
	return Chain{append(slices.Clip(c.steps), next)}, nil
}

// movesBase reports whether a successor becomes the newer base.
func (c Chain) movesBase(s Succession, waited bool) bool {
	prev := c.Current()
	approved := s.Passed && len(prev.Guardians) > 0
	if s.Waited || approved {
		return true
	}
	if waited || s.Charter.ByMembers() {
		return false
	}
	return len(admitsStrangers(c.Base(), prev, s.Charter, c.Base().Away())) > 0
}

// CheckSuccession checks what every reader of certified history holds: that a verified
// successor of the charter in force says truly whether CheckLowering made it wait, and
// that it may exist at all. Members that vote ask for more: see Waiting.
func (c Chain) CheckSuccession(s Succession) error {
	if err := c.checkRoom(); err != nil {
		return err
	}
	if s.Charter.ByMembers() {
		return c.checkMandate(s.Charter)
	}
	waits, err := CheckLowering(c.marked(), c.Current(), s.Charter)
	// SPEC: waited is true if and only if the successor waits under Lowering.
	if err == nil && waits != s.Waited {
		err = fmt.Errorf("rule set %s: %w: it must say whether it waited", s.Charter.CID(), ErrLowers)
	}
	return err
}

// checkRoom refuses a successor of the last possible charter. A freeze for it would never end.
func (c Chain) checkRoom() error {
	if len(c.steps) >= MaxCharters {
		return fmt.Errorf("rule set after %s: %w: %d rule sets", c.Current().CID(), ErrTooLarge, len(c.steps))
	}
	return nil
}

func (c Chain) last() step { return c.steps[len(c.steps)-1] }

// WithoutLast returns the chain before its newest charter, and the entry that brought that one.
// There must be a successor.
func (c Chain) WithoutLast() (Chain, ident.CID) { return c.Before(c.Len()) }

// Before returns the chain before the charter with a number, from 2 to Len, and the entry that brought that one.
func (c Chain) Before(number int) (Chain, ident.CID) {
	return Chain{c.steps[:number-1]}, c.steps[number-1].link.Entry.CID()
}

// MayFork reports whether the owner's key and f liars can have put another charter in force in the place of
// the one with a number, or a former quorum of a vault that follows. A rescue is exempt: it may have a rival
// without any stolen key.
//
// SPEC: is no rescue and follows a charter with at least 2q-n-f members that the newer base of that time lacks
func (c Chain) MayFork(number int) bool { return c.steps[number-1].mayFork }

// IsZero reports whether there is no chain.
func (c Chain) IsZero() bool { return len(c.steps) == 0 }

// Len returns the number of charters.
func (c Chain) Len() int { return len(c.steps) }

// ID returns the vault's ID.
func (c Chain) ID() ident.CID { return c.steps[0].charter.CID() }

// First returns the vault's first charter.
func (c Chain) First() Charter { return c.steps[0].charter }

// Current returns the newest charter of the chain.
func (c Chain) Current() Charter { return c.last().charter }

// Starts returns after which entries the newest charter starts, sorted by lane: what
// a member must hold before it signs anything under it. The first charter has none.
func (c Chain) Starts() []LaneStart { return slices.Clone(c.last().starts) }

// At returns one of the charters.
func (c Chain) At(charter ident.CID) (Charter, bool) {
	i := c.find(charter)
	if i < 0 {
		return Charter{}, false
	}
	return c.steps[i].charter, true
}

// Earliest returns a time before which a charter was not in force; zero if none is known. Liars can choose
// the time of a rescue, and of any certificate once the owner's key has added members of its own.
//
// SPEC: the time of the last entry of kind charter up to the release's charter whose predecessor had
// only members of its newer base
func (c Chain) Earliest(charter ident.CID) time.Time {
	i := c.find(charter)
	if i < 0 {
		return time.Time{}
	}
	return c.steps[i].earliest
}

// Under returns the charter under which an entry at a height of a lane stands.
func (c Chain) Under(lane ident.PublicKey, height int64) Charter {
	return c.under(lane, height).charter
}

func (c Chain) under(lane ident.PublicKey, height int64) *step {
	i := len(c.steps) - 1
	for i > 0 && startOf(c.steps[i].starts, lane).Height >= height {
		i--
	}
	return &c.steps[i]
}

// Since returns the charters from one on, to the newest; none if it is not there.
func (c Chain) Since(charter ident.CID) []Charter {
	var out []Charter
	if i := c.find(charter); i >= 0 {
		for _, s := range c.steps[i:] {
			out = append(out, s.charter)
		}
	}
	return out
}

// Undoes reports whether a release under one charter can be taken back under another: that one, or a
// later one. Who was a member before has no say.
func (c Chain) Undoes(undo, release ident.CID) bool {
	of := c.find(release)
	return of >= 0 && c.find(undo) >= of
}

// Charters returns the charters as signed, from the first to the newest.
func (c Chain) Charters() []ident.Signed {
	out := make([]ident.Signed, len(c.steps))
	for i, s := range c.steps {
		out[i] = s.signed
	}
	return out
}

// Successions returns the links by which the charters after the first came into
// force, with bodies and acks.
func (c Chain) Successions() []Link {
	var out []Link
	for _, s := range c.steps[min(1, len(c.steps)):] {
		out = append(out, s.link)
	}
	return out
}

func (c Chain) find(charter ident.CID) int {
	return slices.IndexFunc(c.steps, func(s step) bool { return s.charter.CID() == charter })
}

// Verify is Link.Verify under the charter that the entry names, and checks that the
// entry stands where that charter counts.
func (c Chain) Verify(l Link) (Entry, Certificate, error) {
	fail := func(err error) (Entry, Certificate, error) { return Entry{}, Certificate{}, err }
	e, err := VerifyEntry(l.Entry)
	if err != nil {
		return fail(err)
	}
	ch, ok := c.At(e.Charter)
	if !ok {
		return fail(fmt.Errorf("entry %s: %w: %s", e.CID(), ErrCharter, e.Charter))
	}
	e, cert, err := l.Verify(ch)
	if err == nil {
		err = c.Allows(e)
	}
	if err != nil {
		return fail(err)
	}
	return e, cert, nil
}

// Allows checks that an entry stands where its charter counts: above the charter's
// start in its lane, and going on from it, and not above the start of the charter
// after. What is between is for the hash links to prove.
func (c Chain) Allows(e Entry) error { return c.Stands(e, e.CID()) }

// Stands is Allows for an entry that was verified before, whose name is known.
func (c Chain) Stands(e Entry, name ident.CID) error {
	i := c.find(e.Charter)
	if i < 0 {
		return fmt.Errorf("entry %s: %w: %s", name, ErrCharter, e.Charter)
	}
	start := startOf(c.steps[i].starts, e.Lane)
	if e.Height <= start.Height || e.Height == start.Height+1 && e.Prev != start.Entry {
		return fmt.Errorf("entry %s: %w: height %d of a rule set that starts after %d", name, ErrVoid, e.Height, start.Height)
	}
	if i == len(c.steps)-1 {
		return nil
	}
	// SPEC: An entry is void if it is above the next charter's start, or differs from the start
	// at that height.
	end := startOf(c.steps[i+1].starts, e.Lane)
	if e.Height > end.Height || e.Height == end.Height && name != end.Entry {
		return fmt.Errorf("entry %s: %w: height %d, the next rule set starts after %d", name, ErrVoid, e.Height, end.Height)
	}
	return nil
}

// ProvesPrev reports whether a certificate of e proves the entry below final. That of a rescue
// is not a quorum's, and does so only once the rescue has brought its charter into force.
func (c Chain) ProvesPrev(e Entry) bool {
	return e.Kind != KindRescue || slices.ContainsFunc(c.steps, func(s step) bool { return startOf(s.starts, e.Lane).Entry == e.CID() })
}

// Start returns after which entry a charter goes on in a lane: height 0 for the first
// charter, and for a lane that begins under it.
func (c Chain) Start(charter ident.CID, lane ident.PublicKey) LaneStart {
	i := c.find(charter)
	if i < 0 {
		return LaneStart{Lane: lane}
	}
	return startOf(c.steps[i].starts, lane)
}

// VerifyPlacement is Placement.Verify under the charter that the receipt names, and in
// that charter's time.
func (c Chain) VerifyPlacement(l Placement) (Receipt, NodeCertificate, error) {
	r, cert, err := c.VerifyCounted(l)
	if err == nil {
		err = c.CheckLate(r)
	}
	return r, cert, err
}

// VerifyCounted is VerifyPlacement without CheckLate, for a placement that members count. A charter
// stays in force after its successor's votes, for as long as the change is interrupted, and repairs
// go on under it. Liars can also choose the time of a rescue.
func (c Chain) VerifyCounted(l Placement) (Receipt, NodeCertificate, error) {
	var r Receipt
	if err := parse(LabelReceipt, l.Receipt.Object, MaxReceipt, &r); err != nil {
		return Receipt{}, NodeCertificate{}, err
	}
	ch, ok := c.At(r.Charter)
	if !ok {
		return Receipt{}, NodeCertificate{}, fmt.Errorf("%w: %s", ErrCharter, r.Charter)
	}
	return l.Verify(ch)
}

// CheckLate decides whether a later receipt is of its charter's time. Who is admitted no
// more could go on to sign that he holds shards, in the name of the charter that admitted
// him.
//
// SPEC: A receipt under a superseded charter, with a time over an hour after the successor's
// entry, starts to count only if f+1 members of the charter in force count it.
func (c Chain) CheckLate(r Receipt) error {
	i := c.find(r.Charter)
	if i+1 < len(c.steps) && Time(r.Time).After(c.steps[i+1].since.Add(LateReceipt)) {
		return fmt.Errorf("%w: it was issued after its rule set was replaced", ErrReceipt)
	}
	return nil
}
