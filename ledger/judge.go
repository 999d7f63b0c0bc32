package ledger

import (
	"fmt"
	"slices"
	"time"

	"holdfast/internal/ident"
)

// CaseState is how far a request has come, in words for people and programs.
type CaseState string

// The states of a request. Members consent to releases only where it has passed.
// StateCertified is for people: a release of it is certified and not taken back,
// whatever Judge says about more of them.
const (
	StateRequested CaseState = "requested" // approvals are missing
	StateCooling   CaseState = "cooling"   // approved, and the cooling-off is not over
	StateRetained  CaseState = "retained"  // cooled off, and a target's time is not over, or it is not known here
	StatePassed    CaseState = "passed"
	StateCertified CaseState = "certified"
	StateVetoed    CaseState = "vetoed"
	StateExpired   CaseState = "expired" // open for 90 days
	StateVoid      CaseState = "void"    // another charter is in force, or who asked has lost the right to
	StateUndone    CaseState = "undone"  // its release was taken back
)

// Open reports whether a request in a state can still pass.
func (s CaseState) Open() bool {
	return s == StateRequested || s == StateCooling || s == StateRetained || s == StatePassed
}

// Facts is what a member knows about a case besides the papers in it.
type Facts struct {
	Charter Charter         // in force
	Next    Charter         // verified successor, for a request of that kind
	Terms   Terms           // the strictest since the targets were certified
	Targets func() []Target // in the request's order; called only where they decide
	Revoked bool            // who asked has lost the right to
	Ordered bool            // the owner of every member has ended the cooling-off
}

// Target is a snapshot that a request names, as one member knows it. The zero value
// is one that is not certified here.
type Target struct {
	Certified bool // a certified snapshot entry
	// Since is when its retention began: the entry's time, or this member's own first
	// sight of its certificate if that is later.
	Since time.Time
	// Newer is how many newer complete snapshots of the same lane, source and era there are
	// that are neither targets of this request nor released. The count may stop once it is enough.
	Newer int64
	// Superseded is the Since of the first of those; zero if there is none.
	Superseded time.Time
	Kept       Kept // by holds
}

// Judge says how far a case has come, and why it goes no further. It is pure: the
// same case, facts and time give the same answer, and apart from StateVoid,
// StateVetoed and StateExpired a later time never gives an earlier state.
func (c Case) Judge(f Facts, now time.Time) (CaseState, string) {
	r := c.request
	switch {
	case len(c.Undone) > 0:
		return StateUndone, "one of its deletions was undone"
	case r.Charter != f.Charter.CID():
		return StateVoid, "another rule set is in force"
	case f.Revoked:
		return StateVoid, "the requester no longer has permission"
	}
	if r.Kind == RequestCharter && f.Next.wordless(f.Charter) {
		return StateVoid, "the new vote keys are not signed by their nodes: " + askAnew
	}
	override := c.Overridden(f)
	if vetoers := c.countedVetoers(f.Charter, f.Next); len(vetoers) > 0 && !override {
		return StateVetoed, fmt.Sprintf("vetoed by %s", nameOf(f.Charter, vetoers[0]))
	}
	if now.After(c.expires(override)) {
		return StateExpired, "it was not completed in time"
	}
	return c.progress(f, override, now)
}

// progress goes through what an open request waits for, in its order.
func (c Case) progress(f Facts, override bool, now time.Time) (CaseState, string) {
	r := c.request
	if r.Kind != RequestExpiry {
		if have, need := c.approving(f.Charter), int(f.Charter.Threshold); have < need {
			return StateRequested, fmt.Sprintf("%d of %d approvals", have, need)
		}
		// SPEC: the cooling-off is running, counted from when this member first held the request
		// with m approvals
		wait := r.cooling(f)
		if override {
			// SPEC: a single veto by a guardian whom the successor removes is overridden if all others,
			// at least m, approve and 90 days have passed since m did.
			wait = max(wait, RequestLife)
		}
		until := Time(c.cooledFrom(f.Charter)).Add(wait)
		// SPEC: Such a request expires after 180 days, and at once if its wait would end later.
		if override && until.After(c.expires(override)) {
			return StateExpired, "the veto cannot be overridden in time"
		}
		if now.Before(until) {
			return StateCooling, "cooling off until " + until.UTC().Format(time.RFC3339)
		}
	}
	if r.Kind == RequestCharter {
		return StatePassed, ""
	}
	return c.targets(f, now)
}

// targets holds what is asked of each snapshot.
func (c Case) targets(f Facts, now time.Time) (CaseState, string) {
	t := f.Terms
	if c.request.Kind == RequestExpiry && t.Expiry == (Expiry{}) {
		return StateRetained, "the rules do not allow automatic expiry"
	}
	targets := f.Targets()
	if len(targets) != len(c.request.Targets) {
		return StateRetained, "its snapshots are not known here"
	}
	for i, target := range targets {
		if why := target.retained(c.request.Kind, t, now); why != "" {
			return StateRetained, fmt.Sprintf("snapshot %.8s %s", c.request.Targets[i].Hex(), why)
		}
	}
	return StatePassed, ""
}

// Due returns from when on a request of a kind may take a certified snapshot; false if waiting is not
// enough. Members and clients both decide by it.
func (t Target) Due(kind RequestKind, terms Terms) (time.Time, bool) {
	// SPEC: Retention counts from the entry's time, or from the member's first sight of its certificate if
	// later.
	due := later(t.Since.Add(terms.Retention), t.Kept.Against(kind))
	if kind != RequestExpiry {
		return due, true
	}
	// SPEC: The first of those, the target's successor, is older than their longest after.
	due = later(due, later(t.Since, t.Superseded).Add(seconds(terms.Expiry.After)))
	// SPEC: newer complete snapshots of its lane and source that are neither targets nor
	// released.
	return due, terms.Expiry != Expiry{} && t.Newer >= terms.Expiry.Needs()
}

// Needs returns how many newer snapshots a target must have. The newest of a source never expires.
func (e Expiry) Needs() int64 { return max(e.Newer, 1) }

// retained says why a request of a kind cannot take a snapshot yet; empty if it can.
func (t Target) retained(kind RequestKind, terms Terms, now time.Time) string {
	due, ever := t.Due(kind, terms)
	held := t.Kept.Against(kind)
	switch {
	case !t.Certified:
		return "is not certified here"
	case now.Before(held):
		return "is held until " + held.UTC().Format(time.RFC3339)
	case now.Before(due):
		return "is kept until " + due.UTC().Format(time.RFC3339)
	case !ever:
		return fmt.Sprintf("has %d of the %d newer snapshots required", t.Newer, terms.Expiry.Needs())
	}
	return ""
}

// expires returns the last moment of an open request. A clock in the past, which who
// asks may claim, harms only himself.
//
// SPEC: 90 days have passed since first sight, or since clock if earlier
func (c Case) expires(override bool) time.Time {
	life := RequestLife
	if override {
		life = 2 * RequestLife
	}
	return Time(min(c.First, c.request.Clock)).Add(life)
}

// cooledFrom returns when the cooling-off began: with guardians when m of them had
// approved, without them at first sight. c.Approved is 0 until then.
func (c Case) cooledFrom(ch Charter) int64 {
	if len(ch.Guardians) == 0 {
		return c.First
	}
	return c.Approved
}

// approving counts the guardians of a charter that approve.
func (c Case) approving(ch Charter) int {
	n := 0
	for _, k := range c.Approvers() {
		if _, ok := ch.Guardian(k); ok {
			n++
		}
	}
	return n
}

// ApprovedBy reports whether enough guardians of a charter approve.
func (c Case) ApprovedBy(ch Charter) bool { return c.approving(ch) >= int(ch.Threshold) }

// Overridden reports whether the only veto is that of a guardian who would be removed, and
// all others approve, who are as many as any request needs. Of the facts it takes the two
// charters.
//
// SPEC: a single veto by a guardian whom the successor removes is overridden if all others,
// at least m, approve and 90 days have passed since m did.
func (c Case) Overridden(f Facts) bool {
	vetoers, approvers := c.Vetoers(), c.Approvers()
	if c.request.Kind != RequestCharter || len(vetoers) != 1 || f.Next.CID() != c.request.Successor {
		return false
	}
	_, stays := f.Next.Guardian(vetoers[0])
	if _, was := f.Charter.Guardian(vetoers[0]); !was || stays {
		return false
	}
	others := 0
	for _, g := range f.Charter.Guardians {
		if g.Key == vetoers[0] {
			continue
		}
		if !slices.Contains(approvers, g.Key) {
			return false
		}
		others++
	}
	return others >= int(f.Charter.Threshold)
}

// Guardian returns the guardian with an approval key.
func (c Charter) Guardian(key ident.PublicKey) (Guardian, bool) {
	i := slices.IndexFunc(c.Guardians, func(g Guardian) bool { return g.Key == key })
	if i < 0 {
		return Guardian{}, false
	}
	return c.Guardians[i], true
}

func nameOf(ch Charter, key ident.PublicKey) string {
	if g, ok := ch.Guardian(key); ok {
		return g.Name
	}
	if key == ch.Owner {
		return "the owner"
	}
	return key.Short()
}
