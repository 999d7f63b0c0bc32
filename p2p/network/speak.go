package network

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// MaxParticipants is how many participants that are not removed a node lets a network have. It
// binds only the inviter: two invitations may be redeemed at the same time.
const MaxParticipants = 512

// Speaker is a node that signs for its operator.
type Speaker struct {
	Operator ident.PublicKey
	Node     ident.PrivateKey
}

// CheckCurrent returns nil if a node belongs to a current operator.
func (l *List) CheckCurrent(s Speaker) error {
	switch p := l.byKey[s.Operator]; {
	case p == nil || !slices.Contains(p.Nodes, s.Node.Public()):
		return fmt.Errorf("this node is %w", ErrStranger)
	case p.State == Removed:
		return fmt.Errorf("operator %q was %w", p.Label, ErrRemoved)
	case p.State == Departed:
		return ErrDeparted
	}
	return nil
}

// CheckInviter returns nil if a node may admit one more participant.
func (l *List) CheckInviter(s Speaker) error {
	if n := len(slices.DeleteFunc(l.Participants(), func(p Participant) bool { return p.State == Removed })); n >= MaxParticipants {
		return fmt.Errorf("%w: the network has %d participants", ErrFull, n)
	}
	return l.CheckCurrent(s)
}

// Admit signs the admission of a request. The quota counts for a merchant; 0 is no limit.
func (l *List) Admit(s Speaker, request ident.Signed, quota int64, now time.Time) (*List, error) {
	a, err := l.Applicant(request)
	if err != nil {
		return l, err
	}
	if _, removed := l.removed[a.Key]; removed {
		return l, fmt.Errorf("this key was %w; join with new keys", ErrRemoved)
	}
	if err := l.CheckInviter(s); err != nil {
		return l, err
	}
	return withOwn(l, s, kindAdmission, admission{version, kindAdmission, s.Operator, s.Node.Public(), request, quota, ledger.Millis(now)})
}

// Vote signs a vote for a participant's removal, or withdraws it. It returns l itself if the list
// says so already.
func (l *List) Vote(s Speaker, target ident.PublicKey, remove bool) (*List, error) {
	if err := l.CheckCurrent(s); err != nil {
		return l, err
	}
	p := l.byKey[target]
	if p == nil {
		return l, fmt.Errorf("%s is %w", target.Short(), ErrStranger)
	}
	keep, final := l.removed[target]
	switch {
	case final && !remove:
		return l, fmt.Errorf("%q was %w, and that is final; it can be invited again with new keys", p.Label, ErrRemoved)
	case remove && p.Votes() && len(l.Operators()) == 1:
		return l, ErrLast
	case !final && remove:
		keep = l.signedBy(target)
	}
	v := vote{version, kindVote, s.Operator, s.Node.Public(), target, 1, remove, keep}
	old := l.slots[slot{kind: kindVote, by: s.Operator, subject: target}]
	if old == nil {
		old = &record{}
	}
	if old.yes == remove && !slices.ContainsFunc(keep, func(id ident.CID) bool { return !slices.Contains(old.keep, id) }) {
		return l, nil
	}
	v.Counter += old.counter
	return withOwn(l, s, kindVote, v)
}

// Confirm signs a vote for each removal that is final here, if the node's operator is current.
//
// SPEC: A node votes for every removal that is final there, so that a node that was away still
// finds the majority.
func (l *List) Confirm(s Speaker) (*List, error) {
	if l.CheckCurrent(s) != nil {
		return l, nil
	}
	var errs []error
	for _, r := range l.Removals() {
		next, err := l.Vote(s, r.Participant, true)
		l, errs = next, append(errs, err)
	}
	return l, errors.Join(errs...)
}

// Depart signs that a node leaves, or takes that back. It returns l itself if the list says so already.
func (l *List) Depart(s Speaker, leaving bool) (*List, error) {
	node := s.Node.Public()
	if l.Leaving(s.Operator, node) == leaving {
		return l, nil
	}
	d := departure{version, kindDeparture, s.Operator, node, 1, leaving}
	if old := l.slots[slot{kind: kindDeparture, by: s.Operator, subject: node}]; old != nil {
		d.Counter += old.counter
	}
	return withOwn(l, s, kindDeparture, d)
}

func withOwn[T any](l *List, s Speaker, k kind, record T) (*List, error) {
	signed, err := sign(s.Node, k, l.id, record)
	if err != nil {
		return l, err
	}
	return l.With(signed)
}

// WithClaim is With for one claim whose sender wants a verdict: nil if the owner may add vaults.
func (l *List) WithClaim(signed ident.Signed) (*List, error) {
	r, err := parse(signed)
	switch {
	case err != nil || r.kind != kindClaim:
		return l, fmt.Errorf("%w: not a claim", ErrRecord)
	case !l.signers[signer{r.by, r.key, true}]:
		return l, fmt.Errorf("the holder of this pass is %w; ask an operator for an invitation", ErrStranger)
	case l.byKey[r.by].State == Removed:
		return l, fmt.Errorf("%q was %w; ask an operator for a new invitation", l.byKey[r.by].Label, ErrRemoved)
	}
	return l.With(signed)
}
