//go:build slow

package requests

import (
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/poll"
)

// The other members have left it out. This one is of an earlier version, lags or lies.
func TestOneMemberReopensNoPastChange(t *testing.T) {
	v := ledgertest.NewVault("changed", 4)
	request := v.DraftRequest(ledger.RequestCharter)
	chain, err := ledger.NewChain(v.Signed)
	if err == nil {
		chain, err = chain.Append(v.Succeed(v.OwnerLane(), v.Next(func(*ledger.Charter) {}), false))
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, said := range []ledger.CaseState{ledger.StateVoid, ledger.StatePassed} {
		k := Case{Request: request, Members: 4, Quorum: 3, Views: []CaseView{{State: said}}}
		if conclude(poll.Council{InForce: chain.Current(), Chain: chain, Now: ledgertest.Start}, &k); k.State != ledger.StateVoid {
			t.Errorf("one member says %s, and the request is %s", said, k.State)
		}
	}
}

func TestAVetoOutlastsAChangeOfTheRules(t *testing.T) {
	v := ledgertest.NewVault("changed", 4).Change("guarded", ledgertest.Guardians(3, 2))
	request := v.DraftRequest(ledger.RequestRelease, v.Charter.CID())
	signed := v.Request(v.Owner, request.Kind, request.Targets...)
	chain, err := ledger.NewChain(v.Signed)
	if err == nil {
		chain, err = chain.Append(v.Succeed(v.OwnerLane(), v.Next(func(*ledger.Charter) {}), false))
	}
	if err != nil {
		t.Fatal(err)
	}
	c := poll.Council{InForce: chain.Current(), Chain: chain, Now: ledgertest.Start}
	for want, by := range map[string]ident.PrivateKey{v.Charter.Guardians[0].Name: ledgertest.GuardianKey(0), "": ledgertest.Key("stranger")} {
		k := Case{Request: request, Members: 4, Quorum: 3, Views: []CaseView{{State: ledger.StateVoid}}} // the others are dead
		k.Papers.held = map[ident.PublicKey]*ledger.Case{{1}: {Vetoes: []ident.Signed{v.Opinion(by, ledger.Veto, signed.CID())}}}
		if conclude(c, &k); k.State != ledger.StateVoid || k.EndedBy != want {
			t.Errorf("the request is %s, and ended by %q instead of %q", k.State, k.EndedBy, want)
		}
	}
}

func TestOnlyTheChangeThatCameIntoForceIsEnacted(t *testing.T) {
	v := ledgertest.NewVault("changed", 4)
	rival := v.DraftRequest(ledger.RequestCharter)
	chain, err := ledger.NewChain(v.Signed)
	if err == nil {
		chain, err = chain.Append(v.Succeed(v.OwnerLane(), v.Next(func(*ledger.Charter) {}), false))
	}
	if err != nil {
		t.Fatal(err)
	}
	winner := rival
	winner.Successor = chain.Current().CID()
	imitation := winner
	imitation.Charter = chain.Current().CID()
	for i, request := range []ledger.Request{winner, rival, imitation} {
		k := Case{Request: request, Members: 4, Quorum: 3}
		conclude(poll.Council{InForce: chain.Current(), Chain: chain, Now: ledgertest.Start}, &k)
		if k.Enacted != (i == 0) {
			t.Errorf("request %d is enacted: %t", i, k.Enacted)
		}
	}
}

func TestANewMemberDoesNotRedateAPastRequest(t *testing.T) {
	asked := ledgertest.Start()
	later := asked.AddDate(0, 1, 0)
	k := Case{Members: 4, Views: []CaseView{{First: later}, {First: asked}, {First: later}, {First: asked}}}
	for state, want := range map[ledger.CaseState]time.Time{ledger.StateCertified: asked, ledger.StateVoid: asked, ledger.StateCooling: later} {
		k.State = state
		if !k.AskedAt().Equal(want) {
			t.Errorf("%s: asked at %s, not %s", state, k.AskedAt(), want)
		}
	}
}

func TestAThiefAndALiarCannotBackdateARequest(t *testing.T) {
	asked := ledgertest.Start()
	claimed := asked.AddDate(0, -2, 0)
	k := Case{Request: ledger.Request{Clock: ledger.Millis(claimed)}, Members: 4, Views: []CaseView{{First: claimed}, {First: asked}, {First: asked}}}
	for _, state := range []ledger.CaseState{ledger.StateCooling, ledger.StateCertified, ledger.StateVetoed, ledger.StateVoid} {
		k.State = state
		if !k.AskedAt().Equal(asked) {
			t.Errorf("%s: asked at %s, not %s", state, k.AskedAt(), asked)
		}
	}
}
