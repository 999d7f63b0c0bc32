package ledger_test

import (
	"bytes"
	"errors"
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

func admission(names ...string) ledger.Step {
	s := ledger.Step{Kind: ledger.StepAdmit}
	for _, name := range names {
		s.Servers = append(s.Servers, ledgertest.NewMember(name).Server())
	}
	slices.SortFunc(s.Servers, func(a, b ledger.Server) int { return a.Operator.Compare(b.Operator) })
	return s
}

func operatorOf(name string) ident.PublicKey { return ledgertest.NewMember(name).Operator.Public() }

// ofMandates has the structures of a vault that follows.
func (w *world) ofMandates() []structure {
	v := ledgertest.NewFollowingVault("following vectors", 4)
	id, ch, chain := v.ID(), v.Charter, v.Chain
	step := admission("newcomer")
	draft := must(chain.Draft(step, v.Words(step), v.Now))
	driver := ledger.DriverOf(ch, v.Driver().Vote)
	place := ledger.Place{Vault: id, Charter: id, Height: 1, Attempt: ch.Turn(v.Now).Attempt}
	endorsement := v.Endorsements(draft)[0]
	leave := must(ledger.SignLeave(v.Members[0].Vote, ledger.Leave{Vault: id, Charter: id, Operator: ch.Members[0].Operator}))
	link := v.Take(v.OwnerLane(), step)
	return []structure{
		{"leave", ledger.LabelLeave, id, leave, ignore(chain.VerifyLeave)},
		{"motion", "", id, plain(must(ledger.Motion{Draft: draft, Leave: leave}.Encode())), func(s ident.Signed) error {
			_, err := ledger.ParseMotion(s.Object)
			return err
		}},
		{"charter-following", ledger.LabelCharter, id, v.Signed, ignore(ledger.VerifyFirstCharter)},
		{"endorsement", ledger.LabelEndorse, id, endorsement, func(s ident.Signed) error {
			_, err := chain.VerifyEndorsement(s, draft)
			return err
		}},
		{"attempt-driver", ledger.LabelAttempt, id, must(driver.SignAttempt(ledger.Attempt{Place: place})), ignore(ch.VerifyAttempt)},
		{"entry-mandate", ledger.LabelEntry, id, link.Entry, ignore(ledger.VerifyEntry)},
		{"link-mandate", "", id, plain(must(link.Encode())), func(s ident.Signed) error {
			l, err := ledger.ParseLink(s.Object)
			if err == nil {
				_, err = chain.Append(l)
			}
			return err
		}},
	}
}

// forged returns a members' successor with a change, signed by its driver.
func forged(v *ledgertest.Following, s ident.Signed, change func(*ledger.Charter)) ident.Signed {
	next := must(ledger.VerifyNextCharter(s, v.Charter))
	next.Members = slices.Clone(next.Members)
	next.Mandate.Endorsements = slices.Clone(next.Mandate.Endorsements)
	change(&next)
	return v.Driver().Vote.Sign(ledger.LabelCharter, v.ID(), must(wire.Encode(next)))
}

func TestDriverChangesNothingBeyondItsMandate(t *testing.T) {
	v := ledgertest.NewFollowingVault("mandate", 5)
	signed := v.Mandated(admission("newcomer"))
	other := must(ledger.VerifyNextCharter(v.Mandated(admission("puppet")), v.Charter))
	for what, c := range map[string]struct {
		change func(*ledger.Charter)
		want   error
	}{
		"nothing": {func(*ledger.Charter) {}, nil},
		"the recipient": {func(c *ledger.Charter) {
			c.Identity, c.Recipient = c.Identity+1, c.Recipient+"p"
		}, ledger.ErrInvalid},
		"a waiting time": {func(c *ledger.Charter) { c.Trash = 0 }, ledger.ErrInvalid},
		"the code":       {func(c *ledger.Charter) { c.Code = ledger.Code{K: 1, N: 2} }, ledger.ErrInvalid},
		"the absence":    {func(c *ledger.Charter) { c.Follow.AbsentAfter++ }, ledger.ErrInvalid},
		"a vote key":     {func(c *ledger.Charter) { c.Members[0].Vote = ledgertest.Key("the driver's").Public() }, ledger.ErrInvalid},
		"the time":       {func(c *ledger.Charter) { c.Created++ }, ledger.ErrMismatch},
		"the step": {func(c *ledger.Charter) {
			c.Admitted, c.Candidates, c.Mandate.Step = other.Admitted, other.Candidates, other.Mandate.Step
		}, ledger.ErrMismatch},
		"one endorsement less": {func(c *ledger.Charter) { c.Mandate.Endorsements = c.Mandate.Endorsements[1:] }, ledger.ErrNoQuorum},
		"an endorsement twice": {func(c *ledger.Charter) { c.Mandate.Endorsements[1] = c.Mandate.Endorsements[0] }, ledger.ErrInvalid},
		"a forged endorsement": {func(c *ledger.Charter) {
			c.Mandate.Endorsements[0] = ledgertest.Key("nobody").Sign(ledger.LabelEndorse, v.ID(), c.Mandate.Endorsements[0].Object)
		}, ident.ErrSignature},
		"no mandate":     {func(c *ledger.Charter) { c.Mandate, c.Candidates = ledger.Mandate{}, nil }, ident.ErrSignature},
		"another driver": {func(c *ledger.Charter) { c.Mandate.Driver = operatorOf("newcomer") }, ledger.ErrNotMember},
	} {
		if _, err := ledger.VerifyNextCharter(forged(v, signed, c.change), v.Charter); !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", what, err, c.want)
		}
	}
}

func TestStepKeepsUnknownKeys(t *testing.T) {
	type later struct {
		Rule string `cbor:"rule of a later release,omitempty"`
	}
	v := ledgertest.NewFollowingVault("unknown keys", 4)
	object := must(wire.Overlay(v.Next(nil).Object, later{"binding"}))
	owner := v.OwnerLane()
	v.Succeed(owner, v.Owner.Sign(ledger.LabelCharter, v.ID(), object), false)

	next := v.Mandated(ledger.Step{Kind: ledger.StepRenew})
	if !bytes.Contains(next.Object, []byte("binding")) {
		t.Fatal("the successor lacks the unknown key")
	}
	must(ledger.VerifyNextCharter(next, v.Charter))
	for _, rule := range []string{"", "void"} {
		changed := v.Driver().Vote.Sign(ledger.LabelCharter, v.ID(), must(wire.Overlay(next.Object, later{rule})))
		if _, err := ledger.VerifyNextCharter(changed, v.Charter); !errors.Is(err, ledger.ErrInvalid) {
			t.Errorf("unknown key set to %q: %v", rule, err)
		}
	}
}

func TestMembersOfOtherVaultsMakeNoCharter(t *testing.T) {
	v := ledgertest.NewFollowingVault("withdrawn", 4)
	withdrawn := v.Next(func(c *ledger.Charter) { c.Follow = ledger.Follow{} })
	if w := v.Chain.Waiting(must(ledger.VerifyNextCharter(withdrawn, v.Charter)), v.Now); w.Waits() {
		t.Errorf("a withdrawal waits: %v", w.Why())
	}
	v.Succeed(v.OwnerLane(), withdrawn, false)
	if err := v.Chain.CheckStep(admission("newcomer"), v.Now); !errors.Is(err, ledger.ErrStep) {
		t.Errorf("a step after the withdrawal: %v", err)
	}
	again := v.Next(func(c *ledger.Charter) { c.Follow.AbsentAfter = int64(ledger.LeastAbsence / time.Second) })
	w := v.Chain.Waiting(must(ledger.VerifyNextCharter(again, v.Charter)), v.Now)
	if !w.Passed || w.Check() != nil || w.Cools[0].Rule != ledger.RuleFollow {
		t.Errorf("a consent: %+v", w)
	}
}

func TestDraftIsJudged(t *testing.T) {
	v := ledgertest.NewFollowingVault("drafts", 4)
	step := ledger.Step{Kind: ledger.StepRenew}
	words := v.Words(step)
	d := must(v.Chain.Draft(step, words[1:], v.Now))
	if _, err := v.Chain.Endorse(v.Members[0].Vote, d); !errors.Is(err, ledger.ErrStep) {
		t.Errorf("a member that keeps its key endorses: %v", err)
	}
	if _, err := v.Chain.Draft(step, words[2:], v.Now); !errors.Is(err, ledger.ErrNoQuorum) {
		t.Errorf("two of four give keys: %v", err)
	}
	for _, by := range []time.Duration{ledger.DraftLife + time.Second, -ledger.ClockSkew - time.Second} {
		if _, err := v.Chain.CheckDraft(d, v.Now.Add(by)); !errors.Is(err, ledger.ErrExpired) {
			t.Errorf("a draft that is %v old: %v", by, err)
		}
	}

	// A thief of saved keys can certify a server of his own for a member's node.
	thief := v.Rebuilt(v.Members[0].Name).Server()
	word, _ := v.Word(thief)
	d.Keys = append(d.Keys, word)
	if _, err := v.Chain.CheckDraft(d, v.Now); !errors.Is(err, ledger.ErrStep) {
		t.Errorf("a key from another server: %v", err)
	}
	d.Keys[len(d.Keys)-1].Cert = words[0].Cert
	if _, err := v.Chain.CheckDraft(d, v.Now); !errors.Is(err, ident.ErrSignature) {
		t.Errorf("a key that the member's server has not signed: %v", err)
	}
}

func TestMembersFreezeOnlyForAFreshMandate(t *testing.T) {
	v := ledgertest.NewFollowingVault("hoarded", 4)
	next := must(ledger.VerifyNextCharter(v.Mandated(admission("newcomer")), v.Charter))
	view := &chained{memory: newMemory(v.Charter), chain: v.Chain}
	if err := ledger.CheckFreeze(view, next, v.Now.Add(ledger.MandateLife-time.Second)); err != nil {
		t.Error(err)
	}
	if err := ledger.CheckFreeze(view, next, v.Now.Add(ledger.MandateLife)); !errors.Is(err, ledger.ErrExpired) {
		t.Errorf("after a day: %v", err)
	}
}

func TestKindOfEntryNamesTheAuthor(t *testing.T) {
	v := ledgertest.NewFollowingVault("authors", 4)
	owner := v.OwnerLane()
	mandated := v.Mandated(admission("newcomer"))
	byOwner := owner.Succession(ledger.CharterBody{Charter: mandated, Freezes: v.Freezes()})
	byDriver := v.Drive(owner, v.Next(nil))
	for _, s := range []ledgertest.Step{byOwner, byDriver} {
		if _, err := ledger.ReadEffect(v.Charter, s.Entry, s.Body); !errors.Is(err, ledger.ErrInvalid) {
			t.Errorf("kind %s with the other's successor: %v", s.Entry.Kind, err)
		}
	}
	nobody := ledger.DriverOf(v.Charter, ledgertest.Key("nobody"))
	e := must(ledger.VerifyEntry(must(nobody.SignEntry(owner.Draft(ledger.KindMandate, byOwner.Body)))))
	if _, err := ledger.ReadEffect(v.Charter, e, byOwner.Body); !errors.Is(err, ledger.ErrNotMember) {
		t.Errorf("signed by no member: %v", err)
	}
	if _, err := nobody.SignEntry(owner.Draft(ledger.KindRevoke, byOwner.Body)); !errors.Is(err, ledger.ErrInvalid) {
		t.Errorf("a driver signs a revocation: %v", err)
	}
}

func TestDriverHasOneAttemptInItsTurn(t *testing.T) {
	v := ledgertest.NewFollowingVault("turns", 5)
	turn := v.Charter.Turn(v.Now.Add(time.Minute))
	rotation := 5 * turn.End.Sub(turn.Start).Milliseconds()
	driver := ledger.DriverOf(v.Charter, v.Driver().Vote)
	attempt := func(at int64) ident.Signed {
		return must(driver.SignAttempt(ledger.Attempt{Place: ledger.Place{Vault: v.ID(), Charter: v.ID(), Height: 1, Attempt: at}}))
	}
	for at, want := range map[int64]error{
		turn.Attempt: nil, turn.Attempt + rotation: nil,
		1: ledger.ErrForbidden, turn.Attempt + 1: ledger.ErrForbidden, ledger.Millis(turn.End): ledger.ErrForbidden,
	} {
		if _, err := v.Charter.VerifyAttempt(attempt(at)); !errors.Is(err, want) {
			t.Errorf("attempt %d in the turn of %d: %v, want %v", at, turn.Attempt, err, want)
		}
	}
	if _, err := ledger.VerifyAttempt(attempt(turn.Attempt)); !errors.Is(err, ledger.ErrForbidden) {
		t.Errorf("without a charter: %v", err)
	}
	for _, m := range v.Charter.Members {
		next, ok := v.Charter.NextTurn(m.Operator, v.Now)
		if !ok || next.Driver != m || next.Attempt >= turn.Attempt+rotation {
			t.Errorf("the next turn of %s: %+v", m.Name, next)
		}
	}
}

func TestEvidenceConvictsTheSigner(t *testing.T) {
	v := ledgertest.NewFollowingVault("evidence", 4)
	place := ledger.Place{Vault: v.ID(), Charter: v.ID(), Height: 1, Attempt: v.Charter.Turn(v.Now).Attempt}
	propose := func(w ledger.Writer, entry string) ident.Signed {
		return must(w.SignProposal(ledger.Proposal{Place: place, Entry: ident.SumDagCBOR([]byte(entry)), Reports: []ident.Signed{v.Signed}}))
	}
	driver := ledger.DriverOf(v.Charter, v.Driver().Vote)
	accused := must(ledger.Equivocated(propose(driver, "a"), propose(driver, "b")).Verify(v.Charter))
	if !slices.Equal(accused.Operators, []ident.PublicKey{v.Driver().Operator.Public()}) {
		t.Errorf("accused: %v", accused.Operators)
	}
	mixed := ledger.Equivocated(propose(driver, "a"), propose(ledger.LaneWriter(v.Owner), "b"))
	if _, err := mixed.Verify(v.Charter); !errors.Is(err, ledger.ErrMismatch) {
		t.Errorf("the owner and a driver at one place: %v", err)
	}
}

func TestDriverProposesNoEntryOfTheOwner(t *testing.T) {
	v := ledgertest.NewFollowingVault("proposers", 4)
	s := v.OwnerLane().Revoke(ledgertest.Key("device").Public())
	p := s.Propose()
	p.Signer = v.Driver().Vote.Public()
	if _, err := ledger.CheckProposal(newMemory(v.Charter), p, s.Entry, s.Body, v.Now); !errors.Is(err, ledger.ErrForbidden) {
		t.Error(err)
	}
}

func TestUpgradeToFollowingNeedsEachGuardiansProgram(t *testing.T) {
	prev := guardedOf(4)
	prev.V = ledger.CharterV2
	next := prev
	next.V = ledger.CharterV3
	var confirmed []ledger.Confirmation
	for _, g := range prev.Guardians {
		confirmed = append(confirmed, ledger.Confirmation{By: g.Key, Reads: ledger.CharterV3})
	}
	known := func() []ledger.Confirmation { return confirmed }
	if err := ledger.CheckGuardiansRead(prev, next, known); err != nil {
		t.Error(err)
	}
	confirmed[1].Reads = ledger.CharterV2
	if err := ledger.CheckGuardiansRead(prev, next, known); !errors.Is(err, ledger.ErrForbidden) {
		t.Errorf("one guardian reads only version 2: %v", err)
	}
}
