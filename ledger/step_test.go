package ledger_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// street is a following vault with its owner's lane.
type street struct {
	*ledgertest.Following
	owner *ledgertest.Lane
}

func newStreet(members int, candidates ...string) street {
	v := ledgertest.NewFollowingVault("street", members)
	s := street{v, v.OwnerLane()}
	if len(candidates) > 0 {
		s.take(admission(candidates...))
	}
	return s
}

func (s street) take(step ledger.Step) { s.Take(s.owner, step) }

func (s street) refuses(t *testing.T, what string, step ledger.Step) {
	t.Helper()
	if err := s.Chain.CheckStep(step, s.Now); !errors.Is(err, ledger.ErrStep) {
		t.Errorf("%s: %v", what, err)
	}
}

// byWords returns the successor in which the owner's key replaces a member by a server, and why it would wait.
func (s street) byWords(out ident.PublicKey, in string) (ident.Signed, ledger.Waiting) {
	return s.change(func(c *ledger.Charter) {
		c.Members = slices.DeleteFunc(c.Members, func(m ledger.Member) bool { return m.Operator == out })
		c.Admitted = slices.DeleteFunc(slices.Clone(c.Admitted), func(o ident.PublicKey) bool { return o == out })
		s.Seat(c, ledgertest.NewMember(in).Server())
	})
}

func (s street) change(change func(*ledger.Charter)) (ident.Signed, ledger.Waiting) {
	next := s.Next(change)
	return next, s.Chain.Waiting(must(ledger.VerifyNextCharter(next, s.Charter)), s.Now)
}

func (s street) replaceByWords(t *testing.T, out ident.PublicKey, in string) {
	t.Helper()
	next, w := s.byWords(out, in)
	if w.Waits() {
		t.Fatalf("the owner's replacement waits: %v", w.Why())
	}
	s.Succeed(s.owner, next, false)
}

func declining(names ...string) func(*ledger.Charter) {
	return func(c *ledger.Charter) {
		c.Declined = slices.Clone(c.Declined)
		for _, name := range names {
			c.Declined = append(c.Declined, operatorOf(name))
		}
		slices.SortFunc(c.Declined, ident.PublicKey.Compare)
	}
}

func TestAllFoundersAreReplaced(t *testing.T) {
	newcomers := []string{"a", "b", "c", "d", "e"}
	s := newStreet(5, newcomers...)
	founders := s.Chain.First().Members
	for i, m := range founders {
		s.take(ledger.Step{Kind: ledger.StepReplace, Out: m.Operator, In: operatorOf(newcomers[i])})
		if _, ok := s.Charter.Candidate(m.Operator); !ok || !s.Charter.Admits(m.Operator) {
			t.Errorf("%s is no holder and candidate any more", m.Name)
		}
	}
	read := must(ledger.ParseChain(s.Signed, s.Chain.Successions()))
	if read.Liars() != 1 || read.SeatedStrangers() || len(read.Unapproved()) > 0 || read.Era() != 0 {
		t.Errorf("%d liars, strangers %v, unapproved %v, era %d", read.Liars(), read.SeatedStrangers(), read.Unapproved(), read.Era())
	}
	if !read.MayFork(read.Len()) {
		t.Error("a former quorum cannot fork the chain")
	}
	s.replaceByWords(t, operatorOf("a"), "the owner's choice")
}

func TestStepsKeepF(t *testing.T) {
	s := newStreet(4, "a", "b", "c")
	s.refuses(t, "three members", ledger.Step{Kind: ledger.StepDrop, Out: s.Charter.Members[0].Operator})
	s.take(ledger.Step{Kind: ledger.StepSeat, In: operatorOf("a")})
	s.take(ledger.Step{Kind: ledger.StepSeat, In: operatorOf("b")})
	s.refuses(t, "seven members", ledger.Step{Kind: ledger.StepSeat, In: operatorOf("c")})
	s.refuses(t, "a vote without admission", ledger.Step{Kind: ledger.StepReplace, Out: operatorOf("a"), In: operatorOf("d")})
}

func TestExpulsionLeavesEnoughHolders(t *testing.T) {
	s := newStreet(6)
	out := s.Charter.Members[0].Operator
	s.refuses(t, "five holders for six shards", ledger.Step{Kind: ledger.StepExpel, Out: out})
	s.take(admission("a"))
	s.take(ledger.Step{Kind: ledger.StepExpel, Out: out, In: operatorOf("a")})
	if s.Charter.Admits(out) || len(s.Charter.Members) != 6 {
		t.Errorf("admitted %v, %d members", s.Charter.Admits(out), len(s.Charter.Members))
	}
}

func TestNoZoneGainsABlockingMinority(t *testing.T) {
	s := newStreet(4)
	step := admission("a")
	step.Servers[0].Zone = s.Charter.Members[0].Zone
	s.take(step)
	s.refuses(t, "two of five votes in one zone", ledger.Step{Kind: ledger.StepSeat, In: operatorOf("a")})
	s.take(ledger.Step{Kind: ledger.StepReplace, Out: s.Charter.Members[0].Operator, In: operatorOf("a")})
}

func TestMembersMakeFewCharters(t *testing.T) {
	s := newStreet(5)
	flapping := s.Charter.Members[0].Operator
	leave, back := ledger.Step{Kind: ledger.StepDrop, Out: flapping}, ledger.Step{Kind: ledger.StepSeat, In: flapping}
	for range ledger.ReturnsAYear {
		s.take(leave)
		s.take(back)
	}
	s.take(leave)
	s.refuses(t, "a third return", back)
	for s.Chain.Len() <= ledger.StepsAYear {
		s.take(ledger.Step{Kind: ledger.StepRenew})
	}
	if o, ok := ledger.ObstacleOf(s.Chain.CheckSpareStep(s.Now)); !ok || !o.Until.After(s.Now) {
		t.Errorf("the 25th step is spared by %+v", o)
	}
	s.take(admission("a"))
	s.take(ledger.Step{Kind: ledger.StepReplace, Out: s.Charter.Members[0].Operator, In: operatorOf("a")})
	if _, w := s.change(nil); w.Waits() {
		t.Errorf("the owner waits for the members' haste: %v", w.Why())
	}
	s.Now = s.Now.Add(365 * 24 * time.Hour)
	s.take(back)
	if err := s.Chain.CheckSpareStep(s.Now); err != nil {
		t.Errorf("a year later: %v", err)
	}
}

func TestSecondSeatKeepsTheLimits(t *testing.T) {
	s := newStreet(4, "a", "b")
	if err := s.Chain.CheckSecondSeat(operatorOf("a"), operatorOf("b"), s.Now); err != nil {
		t.Error(err)
	}
	if err := s.Chain.CheckSecondSeat(operatorOf("a"), operatorOf("a"), s.Now); !errors.Is(err, ledger.ErrStep) {
		t.Errorf("one candidate twice: %v", err)
	}
}

func TestStrangerJoinsOnlyByAdmission(t *testing.T) {
	s := newStreet(5, "a")
	s.replaceByWords(t, s.Charter.Members[0].Operator, "stranger")
	stranger, _ := s.Charter.Member(operatorOf("stranger"))
	renewal := ledger.Step{Kind: ledger.StepRenew}
	if n := len(s.Endorsements(must(s.Chain.Draft(renewal, s.Words(renewal), s.Now)))); n != 4 {
		t.Errorf("%d members endorse", n)
	}
	drop := ledger.Step{Kind: ledger.StepDrop, Out: stranger.Operator}
	d := must(s.Chain.Draft(drop, s.Words(drop), s.Now))
	if next := must(s.Chain.CheckDraft(d, s.Now)); len(next.Candidates) != 1 || !next.Admits(stranger.Operator) {
		t.Errorf("a dropped stranger: candidates %v", next.Candidates)
	}
	d.Step.Stranger = false
	if _, err := s.Chain.CheckDraft(d, s.Now); !errors.Is(err, ledger.ErrStep) {
		t.Errorf("a driver makes him a candidate: %v", err)
	}
	hidden := must(ledger.VerifyNextCharter(must(s.Chain.SignMandate(s.Driver().Vote, d, s.Endorsements(d))), s.Charter))
	if err := s.Chain.CheckSuccession(ledger.Succession{Charter: hidden}); !errors.Is(err, ledger.ErrStep) {
		t.Errorf("a reader takes that: %v", err)
	}

	s.take(admission("stranger"))
	if !s.Chain.InBase(stranger) || s.Chain.SeatedStrangers() || s.Chain.Liars() != 1 {
		t.Errorf("after the admission: in the base %v, %d liars", s.Chain.InBase(stranger), s.Chain.Liars())
	}
	s.refuses(t, "a second admission", admission("stranger"))
	if _, w := s.byWords(operatorOf("stranger"), "another"); w.Check() == nil {
		t.Error("the admission has given the words a second removal")
	}
}

func TestStrangersEndorsementDoesNotCount(t *testing.T) {
	s := newStreet(4)
	s.replaceByWords(t, s.Charter.Members[0].Operator, "stranger")
	step := admission("puppet")
	d := must(s.Chain.Draft(step, s.Words(step), s.Now))
	honest := s.Endorsements(d)
	var e ledger.Endorsement
	if err := wire.Decode(honest[0].Object, &e); err != nil {
		t.Fatal(err)
	}
	e.Operator = operatorOf("stranger")
	i := slices.IndexFunc(s.Members, func(m ledgertest.Member) bool { return m.Name == "stranger" })
	all := slices.Insert(honest, i, s.Members[i].Vote.Sign(ledger.LabelEndorse, s.ID(), wire.MustEncode(e)))
	next := forged(s.Following, s.Mandated(step), func(c *ledger.Charter) {
		c.Mandate.Endorsements = slices.Delete(all, (i+1)%4, (i+1)%4+1)
	})
	_, err := s.Chain.Append(s.Final(s.Drive(s.owner, next)))
	if !errors.Is(err, ledger.ErrStep) {
		t.Error(err)
	}
}

func TestOwnerAddsNoCandidate(t *testing.T) {
	s := newStreet(4, "a")
	next := s.Next(func(c *ledger.Charter) {
		c.Admitted, c.Candidates = []ident.PublicKey{operatorOf("puppet")}, admission("puppet").Servers
	})
	if _, err := ledger.VerifyNextCharter(next, s.Charter); !errors.Is(err, ledger.ErrInvalid) {
		t.Error(err)
	}
	if _, w := s.change(func(c *ledger.Charter) { c.Candidates = nil }); w.Waits() {
		t.Errorf("removing a candidate waits: %v", w.Why())
	}
}

func TestRefusalCountsAsARemoval(t *testing.T) {
	s := newStreet(5, "a")
	if _, w := s.change(declining("x", "y")); w.Check() == nil {
		t.Error("the words decline two operators")
	}
	next, w := s.change(declining("x"))
	if w.Waits() {
		t.Fatal(w.Why())
	}
	s.Succeed(s.owner, next, false)
	s.refuses(t, "a declined operator", admission("x"))
	s.take(admission("b"))
	if _, w := s.change(declining("y")); w.Check() == nil {
		t.Error("the words decline a second operator")
	}
	if _, w := s.byWords(s.Charter.Members[0].Operator, "stranger"); w.Check() == nil {
		t.Error("the words remove an operator after a refusal")
	}
}

// The operators' admissions of a declined operator may still stand, so the members would bring it back at once.
func TestTakingBackARefusalWaits(t *testing.T) {
	s := newStreet(5)
	next, _ := s.change(declining("x"))
	s.Succeed(s.owner, next, false)
	_, w := s.change(func(c *ledger.Charter) { c.Declined = nil })
	if len(w.Cools) != 1 || w.Check() != nil {
		t.Errorf("it waits for %v, and is refused with %v", w.Why(), w.Check())
	}
	_, w = s.change(func(c *ledger.Charter) {
		c.Declined = nil
		s.Seat(c, ledgertest.NewMember("x").Server())
	})
	if w.Waits() {
		t.Errorf("a vote from the owner waits: %v", w.Why())
	}
}

func TestStepRemovesAReturnedMemberFromTheOlderBase(t *testing.T) {
	s := newStreet(5, "a")
	away := s.Charter.Members[0]
	next, _ := s.change(func(c *ledger.Charter) {
		c.Admitted = s.Charter.Holders()
		c.Members = slices.Clone(c.Members[1:])
	})
	s.Succeed(s.owner, next, false)
	next, _ = s.change(func(c *ledger.Charter) { s.Seat(c, away.Server()) })
	s.Succeed(s.owner, next, false)
	s.take(ledger.Step{Kind: ledger.StepReplace, Out: away.Operator, In: operatorOf("a")})
	if _, w := s.byWords(operatorOf("a"), "stranger"); w.Waited {
		t.Errorf("the members' step counts as the owner's: %v", w.Why())
	}
}

func TestKeepsUndo(t *testing.T) {
	s := newStreet(4, "a", "b")
	release, founders := s.Charter.CID(), s.Chain.First().Members
	s.take(ledger.Step{Kind: ledger.StepReplace, Out: founders[0].Operator, In: operatorOf("a")})
	if !s.Chain.KeepsUndo(release, s.Charter) {
		t.Error("three of four are left, and cannot undo")
	}
	for what, step := range map[string]ledger.Step{
		"a second newcomer":     {Kind: ledger.StepReplace, Out: founders[1].Operator, In: operatorOf("b")},
		"a member that is back": {Kind: ledger.StepReplace, Out: founders[1].Operator, In: founders[0].Operator},
		"a new server":          {Kind: ledger.StepMove, Servers: []ledger.Server{s.Rebuilt(founders[1].Name).Server()}},
	} {
		if s.Chain.KeepsUndo(release, must(ledger.VerifyNextCharter(s.Mandated(step), s.Charter))) {
			t.Errorf("%s can undo", what)
		}
	}
}

// randomStep returns a step that may or may not be allowed.
func (s street) randomStep(r *rand.Rand) ledger.Step {
	member := s.Charter.Members[r.IntN(len(s.Charter.Members))]
	var candidate ident.PublicKey
	if n := len(s.Charter.Candidates); n > 0 {
		candidate = s.Charter.Candidates[r.IntN(n)].Operator
	}
	steps := []ledger.Step{
		admission(fmt.Sprint("newcomer ", r.IntN(8))),
		admission(s.Chain.First().Members[r.IntN(4)].Name),
		{Kind: ledger.StepAdmit, Servers: []ledger.Server{member.Server()}},
		{Kind: ledger.StepMove, Servers: []ledger.Server{s.Rebuilt(member.Name).Server()}},
		{Kind: ledger.StepExpel, Out: member.Operator, In: candidate},
		{Kind: ledger.StepExpel, Out: candidate},
		{Kind: ledger.StepReplace, Out: member.Operator, In: candidate},
		{Kind: ledger.StepDrop, Out: member.Operator},
		{Kind: ledger.StepSeat, In: candidate},
	}
	return steps[r.IntN(len(steps))]
}

// Whatever the members do, the words alone can replace one member in the vault's life: no more, and no less.
func TestStepsLeaveTheOwnersAllowance(t *testing.T) {
	seed := seeded.Seed(t)
	for run := range uint64(12) {
		r := rand.New(rand.NewPCG(seed, run))
		s := newStreet(4 + r.IntN(2))
		spendAt := r.IntN(30)
		var removed ident.PublicKey
		for i := range 30 {
			if step := s.randomStep(r); s.Chain.CheckStep(step, s.Now) == nil {
				s.take(step)
			}
			out := s.Charter.Members[r.IntN(len(s.Charter.Members))]
			next, w := s.byWords(out.Operator, fmt.Sprint("stranger ", i))
			isSecond := i > spendAt && s.Chain.InBase(out) && out.Operator != removed
			switch {
			case i <= spendAt && w.Waits():
				t.Fatalf("run %d, step %d: the allowance is lost: %v", run, i, w.Why())
			case isSecond && w.Check() == nil:
				t.Fatalf("run %d, step %d: the words replace %s as a second member", run, i, out.Name)
			case s.Chain.Base().Faults() != 1 || s.Charter.Faults() != 1:
				t.Fatalf("run %d, step %d: f has changed", run, i)
			case i == spendAt:
				removed = out.Operator
				s.Succeed(s.owner, next, false)
			}
			s.Now = s.Now.Add(20 * 24 * time.Hour)
		}
	}
}
