package requests

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
)

// This file holds the rule of how far a client takes a request to have come, when members disagree.

// progress orders the states of a request that is not at its end.
var progress = []ledger.CaseState{ledger.StateRequested, ledger.StateCooling, ledger.StateRetained, ledger.StatePassed, ledger.StateCertified}

// conclude says how far a case has come. A veto is proved by its signature. Everything
// else takes as many members as are needed to act, or so many that no quorum is left
// without one of them.
func conclude(c poll.Council, k *Case) {
	k.Enacted = isEnacted(c.Chain, k.Request)
	if len(k.Vetoes) > 0 && k.Says(ledger.StateVetoed) > 0 && !overridden(c, k) {
		k.State, k.Why = ledger.StateVetoed, "vetoed by "+k.Vetoes[0].Name
		return
	}
	// A visitor cannot verify that a device has a say. With so many members, no quorum consents.
	if len(k.Vetoes) == 0 && k.Says(ledger.StateVetoed) >= ledger.Proven(k.Members) {
		k.State, k.Why = ledger.StateVetoed, "vetoed by a device"
		return
	}
	k.Overridden = len(k.Vetoes) > 0 && k.Vetoes[0].Kept > k.liars() && overridden(c, k)
	concludeUnvetoed(c, k)
	if k.State == ledger.StateVoid && !k.Enacted {
		k.EndedBy = earlierVetoer(c, *k)
	}
}

// earlierVetoer names who has ended a request by the rules under which it was made; empty if no such veto is shown.
func earlierVetoer(c poll.Council, k Case) string {
	if then, known := c.Chain.At(k.Request.Charter); known {
		c.InForce = then
	}
	k.Vetoes = nil
	k.Papers.Opinions = map[ledger.Stance]map[ident.PublicKey]ident.Signed{ledger.Approve: {}, ledger.Veto: {}}
	for _, node := range slices.SortedFunc(maps.Keys(k.Papers.held), ident.PublicKey.Compare) {
		addVoices(c, &k, nil, ledger.Approve, k.Papers.held[node].Approvals)
		k.Vetoes = addVoices(c, &k, k.Vetoes, ledger.Veto, k.Papers.held[node].Vetoes)
	}
	dropDeviceVetoes(c, &k)
	if len(k.Vetoes) == 0 || overridden(c, &k) {
		return ""
	}
	return k.Vetoes[0].Name
}

// concludeUnvetoed is conclude for a case that no veto has ended.
func concludeUnvetoed(c poll.Council, k *Case) {
	for _, end := range []ledger.CaseState{ledger.StateUndone, ledger.StateVoid, ledger.StateExpired} {
		if k.Says(end) > k.Members-k.Quorum && !mayStillPass(c, k) {
			k.State = end
			k.Why = k.why(end)
			return
		}
	}
	if isOutdated(c, k) {
		k.State, k.Why = ledger.StateVoid, "the vault's rules have changed since"
		return
	}
	k.State = ledger.StateRequested
	for i := len(progress) - 1; i >= 0; i-- {
		if k.Says(progress[i:]...) >= k.Quorum {
			k.State = progress[i]
			break
		}
	}
	if k.State == ledger.StateRequested && outlived(c, k) {
		k.State, k.Why = ledger.StateExpired, "it was not completed in time"
		return
	}
	k.Why = k.why(k.State)
	if k.Why == "" && k.State == ledger.StateRequested {
		k.Why = fmt.Sprintf("%d of %d operators know it", len(k.Views), k.Members)
		if ended := k.Says(ledger.StateVoid, ledger.StateExpired); ended > k.Members-k.Quorum {
			k.Why += fmt.Sprintf("; %d call it void or expired, too few to prove that it cannot pass", ended)
		}
	}
}

// isOutdated reports whether the chain proves a request void, also if most members are silent or have left it out of their
// lists: its charter has a successor. A deletion may have been carried out before, so all that show it must call it void.
func isOutdated(c poll.Council, k *Case) bool {
	_, known := c.Chain.At(k.Request.Charter)
	if !known || k.Request.Charter == c.InForce.CID() {
		return false
	}
	return k.Request.Kind == ledger.RequestCharter || k.Says(ledger.StateVoid) == len(k.Views)
}

// isEnacted reports whether the chain has the successor that a request asks for.
func isEnacted(chain ledger.Chain, r ledger.Request) bool {
	next, known := chain.At(r.Successor)
	return known && next.Prev == r.Charter
}

// mayStillPass reports whether members that judge a request open could be part of a quorum. Liars
// may call it ended and consent all the same, so only n-q+l+1 members overrule them.
func mayStillPass(c poll.Council, k *Case) bool {
	ended := k.Says(ledger.StateUndone, ledger.StateVoid, ledger.StateExpired)
	return k.openSomewhere() && ended < ledger.Proven(k.Members)+k.Strangers && k.Request.Charter == c.InForce.CID()
}

// openSomewhere reports whether any member judges the request open.
func (k Case) openSomewhere() bool {
	return slices.ContainsFunc(k.Views, func(v CaseView) bool { return v.State.Open() })
}

// outlived reports whether a request is too old to pass by its own signed clock, and no more members
// disagree than may lie. Honest members forget old requests, so their word alone would not end one
// that a liar keeps showing, and the owner would wait for it instead of asking again.
func outlived(c poll.Council, k *Case) bool {
	if k.Says(progress...) > ledger.Faults(k.Members) {
		return false
	}
	life := ledger.RequestLife
	if overridden(c, k) {
		life *= 2
	}
	return c.Now().After(ledger.Time(k.Request.Clock).Add(life + ledger.ClockSkew))
}

// overridden reports whether the opinions that are here prove that a veto does not count: one
// member that says otherwise must not keep a guardian in his place.
func overridden(c poll.Council, k *Case) bool {
	next, err := ledger.VerifyNextCharter(k.Papers.Successor, c.InForce)
	if err != nil {
		return false
	}
	signed := func(s ledger.Stance) []ident.Signed { return slices.Collect(maps.Values(k.Papers.Opinions[s])) }
	whole, err := ledger.NewCase(ledger.Case{
		Request: k.Papers.Request, Successor: k.Papers.Successor, Approvals: signed(ledger.Approve), Vetoes: signed(ledger.Veto),
	})
	return err == nil && whole.Overridden(ledger.Facts{Charter: c.InForce, Next: next})
}

// why returns a reason of a member in a state: of those that the quorum waits for. The
// reasons of one state differ in times at most.
func (k Case) why(state ledger.CaseState) string {
	var reasons []string
	for _, v := range k.Views {
		if v.State == state && v.Why != "" {
			reasons = append(reasons, v.Why)
		}
	}
	if len(reasons) == 0 {
		return ""
	}
	slices.SortFunc(reasons, strings.Compare)
	return reasons[min(len(reasons), k.Quorum)-1]
}
