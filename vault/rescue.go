package vault

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/seal"
)

// ErrBeyondRescue says that too few members have kept their votes for the vault to go on.
var ErrBeyondRescue = errors.New("this vault takes no new data any more; all that is stored can be restored from any member that has it, and a new vault takes new data")

// errOtherSuccessor says that an older successor came into force in place of a rescue. It may name
// vote keys that are lost, so the change starts again under it.
var errOtherSuccessor = errors.New("another successor is in force")

// Rescue says how a change goes on whose ordinary way is closed, because too many members
// have lost their votes. The zero value is for a change that is none.
type Rescue struct {
	Lost    []string // operators whose members have lost their votes
	Kept    int      // members that have them
	Needed  int      // of these, have to take part
	Certain bool     // so many that no backup which was acknowledged can be left out, even if some of them lie
}

// rescue brings new vote keys into force without the votes that are lost: it asks for
// that, or completes what was asked for before, when guardians have approved it and the
// time is over. Every step may be repeated.
func (s *Session) rescue(ctx context.Context, e seal.Entropy, c Change) (Changed, error) {
	out, err := s.canRescue(ctx, c)
	if err != nil {
		return out, err
	}
	k, err := s.askedRescue(ctx)
	if err != nil {
		return out, err
	}
	if !k.Request.Rescues() {
		if out.Request, err = s.askRescue(ctx, e, c.Reason); err == nil && !c.RequestOnly {
			err = fmt.Errorf("%w: request %.8s", ErrWaits, out.Request.Hex())
		}
		return out, err
	}
	out.Request = k.Request.CID()
	if c.RequestOnly {
		return out, nil
	}
	if k.says(ledger.StatePassed) < out.Rescue.Needed {
		return out, fmt.Errorf("%w: request %s is %s: %s", ErrWaits, k.ID()[:8], k.State, k.Why)
	}
	if err := s.enactRescue(ctx, e.OwnerKey(), k); err != nil {
		return out, err
	}
	if s.charter.CID() != k.Request.Successor {
		return out, errOtherSuccessor
	}
	out.Done = true
	if out.Rescue.Certain && !s.rescuedForCertain() {
		out.Rescue.Certain = false
		s.warn("too few members took part in the rescue to prove that no backup was left out: compare holdfast snapshots")
	}
	return out, s.settleIn(ctx, e)
}

// rescuedForCertain reports whether the rescue that brought the charter in force has enough
// freezes to include every final entry.
func (s *Session) rescuedForCertain() bool {
	links := s.chain.Successions()
	before, _ := s.chain.At(s.charter.Prev)
	b, err := ledger.ParseCharterBody(links[len(links)-1].Body)
	return err == nil && len(b.Freezes) >= ledger.Proven(len(before.Members))
}

// canRescue says whether a rescue is possible, and what it takes.
func (s *Session) canRescue(ctx context.Context, c Change) (Changed, error) {
	v := s.Voters()
	kept := v.Members - len(v.Lost)
	out := Changed{Rescue: Rescue{Kept: kept, Needed: ledger.RescueQuorum(v.Members), Certain: kept >= ledger.Proven(v.Members)}}
	for _, l := range v.Lost {
		out.Rescue.Lost = append(out.Rescue.Lost, l.Name)
	}
	if kept < out.Rescue.Needed {
		return out, fmt.Errorf("%w: %w: %d of %d members have kept their votes, and %d are needed", ErrVotesLost, ErrBeyondRescue, kept, v.Members, out.Rescue.Needed)
	}
	next, err := s.successor(ctx, seal.Entropy{}, Change{Alter: c.Alter})
	if err == nil {
		var same bool
		if same, err = alike(next, s.charter); err == nil && (!same || c.Rotate || len(c.Replace)+len(c.Add)+len(c.Remove)+len(c.Admit) > 0) {
			err = fmt.Errorf("%w: first the members need new vote keys: holdfast vault change --renew", ErrVotesLost)
		}
	}
	return out, err
}

// askedRescue finds the owner's open request for a rescue of the charter in force; the
// zero value if there is none.
func (s *Session) askedRescue(ctx context.Context) (Case, error) {
	cases, err := s.Cases(ctx)
	for _, k := range cases {
		if r := k.Request; r.Rescues() && r.By == s.charter.Owner && r.Charter == s.charter.CID() && k.State.Open() {
			return k, nil
		}
	}
	return Case{}, err
}

// askRescue has the members that have lost their votes keep the vault again and say that
// they are lost, and asks for a successor that gives all members new vote keys.
func (s *Session) askRescue(ctx context.Context, e seal.Entropy, reason string) (ident.CID, error) {
	next, err := s.successor(ctx, e, Change{})
	if err != nil {
		return ident.CID{}, err
	}
	renewal, err := s.askKeys(ctx, &next)
	if err == nil {
		err = renewal.before()
	}
	if err != nil {
		return ident.CID{}, err
	}
	losses, err := s.losses(ctx, next)
	if err != nil {
		return ident.CID{}, err
	}
	signed, err := ledger.SignCharter(e.OwnerKey(), next)
	if err != nil {
		return ident.CID{}, err
	}
	return s.askFor(ctx, e.OwnerKey(), signed, ledger.Request{Reason: reason, Losses: losses})
}

// losses collects the words of so many members that no quorum is left without them.
func (s *Session) losses(ctx context.Context, next ledger.Charter) ([]ledger.LossProof, error) {
	var members []ledger.Member
	for _, l := range s.Voters().Lost {
		if m, ok := next.Member(l.Operator); ok {
			members = append(members, m)
		}
	}
	wait := quorumWait{Enough: len(members), Limit: 2 * writeLimit}
	answers := gather(ctx, members, wait, s.lossOf)
	need := ledger.Unhidden(len(s.charter.Members))
	var out []ledger.LossProof
	for _, a := range answers {
		if a.Err == nil && len(out) < need {
			out = append(out, a.Value)
		}
	}
	if len(out) < need {
		return nil, refusal(answers, len(out), need)
	}
	return out, nil
}

// errOtherKey says that members would refuse a rescue with a member's loss.
var errOtherKey = errors.New("it asks for another vote key than the successor names for it")

// lossOf asks a member, as the successor names it, for its word, and verifies it. One that does
// not know the vault any more is given it.
func (s *Session) lossOf(ctx context.Context, m ledger.Member) (ledger.LossProof, error) {
	n, err := s.host.Node(ctx, m.Node)
	if err != nil {
		return ledger.LossProof{}, err
	}
	if s.forgotten(ctx, m) {
		if err := s.admit(ctx, m); err != nil {
			return ledger.LossProof{}, err
		}
	}
	signed, err := s.member(m).Loss(ctx, s.vault, ledger.KeyNonce(s.charter.CID()))
	p := ledger.LossProof{Loss: signed, Cert: n.Signed}
	if err != nil {
		return p, err
	}
	l, err := ledger.VerifyLoss(p, s.charter)
	if err == nil && l.Next != m.Vote {
		err = errOtherKey
	}
	return p, err
}

// enactRescue takes a rescue that has passed through freeze, votes and acks of the members
// that have kept their votes.
func (s *Session) enactRescue(ctx context.Context, owner ident.PrivateKey, k Case) error {
	whole := s.charter
	e := ledger.Entry{Kind: ledger.KindRescue}
	losses, err := ledger.VerifyLosses(k.Request.Losses, whole)
	if err != nil {
		return err
	}
	e.Lost = ledger.LostOperators(losses)
	b := ledger.RescueBody{CharterBody: ledger.CharterBody{Charter: k.papers.successor}, Request: k.papers.request}
	for by, signed := range k.papers.opinions[ledger.Approve] {
		if _, ok := whole.Guardian(by); ok {
			b.Approvals = append(b.Approvals, signed)
		}
	}
	slices.SortFunc(b.Approvals, func(a, b ident.Signed) int { return a.CID().Compare(b.CID()) })
	defer func() {
		if s.charter.CID() == whole.CID() {
			s.charter = whole
		}
	}()
	var failed error
	for range maxRounds {
		if failed = s.tryRescue(ctx, owner, e, b); s.charter.CID() != whole.CID() {
			s.settle()
			return nil
		}
		s.charter = whole
		if ctx.Err() != nil || failed == nil {
			break
		}
		if _, err := s.Sync(ctx); err != nil {
			return errors.Join(failed, err)
		}
	}
	return failed
}

// tryRescue appends the entry of a rescue. A head of the owner's lane that may be final is
// reaffirmed instead: a successor then comes into force, and any other entry is proved for the next try.
func (s *Session) tryRescue(ctx context.Context, owner ident.PrivateKey, e ledger.Entry, b ledger.RescueBody) error {
	whole := s.charter
	if _, ok := s.certifiedSuccessor(); ok {
		return s.decideAgain(ctx, owner, b.Request.CID(), e.Lost)
	}
	electorate := whole.Electorate(e)
	var err error
	if b.Freezes, err = s.freezeMost(ctx, electorate, b.Charter); err != nil {
		return err
	}
	body, err := b.Encode()
	if err != nil {
		return err
	}
	s.charter = electorate
	if _, err = s.append(ctx, owner, e, body); errors.Is(err, ledger.ErrUndecided) {
		s.charter = whole
		err = errors.Join(err, s.decideAgain(ctx, owner, b.Request.CID(), e.Lost))
	}
	return err
}

// freezeMost returns the freezes of as many members of an electorate as give one: the more there
// are, the surer it is that nothing is left out. A member that answers but does not freeze cannot
// block the rescue.
func (s *Session) freezeMost(ctx context.Context, electorate ledger.Charter, successor ident.Signed) ([]ident.Signed, error) {
	able := 0
	for _, a := range s.heard {
		if _, ok := electorate.Member(a.Member.Operator); ok && a.Err == nil {
			able++
		}
	}
	for ; ; able-- {
		s.charter = electorate.Needing(able)
		freezes, err := s.freeze(ctx, successor)
		if !errors.Is(err, ErrNoQuorum) || able <= electorate.Quorum() || ctx.Err() != nil || s.charter.CID() != electorate.CID() {
			return freezes, err
		}
	}
}
