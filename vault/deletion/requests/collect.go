package requests

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/denial"
	"holdfast/p2p/poll"
)

// This file holds how the cases that members show are put together.

// MaxCasePages bounds how much of one member's list is read. All requests that may still
// pass fit into so many, with successors as long as can be.
const MaxCasePages = 24

// Collect asks all members for their cases and puts them together, the newest first.
func Collect(ctx context.Context, c poll.Council) ([]Case, poll.Standing, error) {
	answers := poll.Ask(ctx, c, func(ctx context.Context, m poll.Seat) (listing, error) {
		return casesOf(ctx, c, m)
	})
	failed := awaitSlow(ctx, c, answers)
	st := c.Standing(poll.Succeeded(answers))
	// The owner's key chooses which members have a request, and can spoil the lists of just those.
	if failed > c.InForce.Faults() && st.Freshness != ledger.FreshProven || mayHideWithStrangers(ctx, c, answers) {
		st.Freshness = ledger.FreshUnknown
	}
	for _, a := range answers {
		if a.Err != nil {
			st.Miss(a.Member.Name, a.Err)
		}
	}
	if st.Answers == 0 {
		return nil, st, fmt.Errorf("ask for requests: %w", denial.Wrap(poll.ErrNetwork, poll.NoneAnswers(answers)))
	}
	return merge(c, answers), st, nil
}

// merge puts the members' cases together. It is pure.
func merge(c poll.Council, answers []poll.Answer[listing]) []Case {
	all := map[ident.CID]*Case{}
	answered := map[ident.PublicKey]bool{}
	for _, a := range answers {
		if a.Err != nil {
			continue
		}
		answered[a.Member.Node] = true
		for i := range a.Value.cases {
			addShown(c, all, a.Member, &a.Value.cases[i])
		}
	}
	var out []Case
	unapproved, missing := sync.OnceValue(c.Chain.Unapproved), gapIn(c, answers)
	for _, k := range all {
		if r := k.Request; r.Kind == ledger.RequestCharter && !r.Rescues() && r.Charter == c.InForce.CID() && len(c.InForce.Guardians) > 0 {
			next, _ := k.Successor(c.InForce)
			if k.Needs = c.Chain.Needs(next, c.Now()); k.Needs == ledger.NeedsBoth { // no other moves the base
				k.Unapproved = unapproved()
			}
		}
		if isRelevant(c, *k) {
			dropDeviceVetoes(c, k)
			conclude(c, k)
			k.Papers.answered, k.gap = answered, missing
			out = append(out, *k)
		}
	}
	slices.SortFunc(out, newestFirst)
	return out
}

func newestFirst(a, b Case) int {
	return cmp.Or(-a.FirstSeen().Compare(b.FirstSeen()), a.Request.CID().Compare(b.Request.CID()))
}

// addShown adds one member's case to what others have shown of it.
func addShown(c poll.Council, all map[ident.CID]*Case, m ledger.Member, shown *ledger.Case) {
	r := shown.Asked()
	k := all[r.CID()]
	if k == nil {
		k = &Case{Request: r, Members: len(c.InForce.Members), Quorum: c.Quorum(), Strangers: c.Strangers(), Papers: papers{
			Request: shown.Request, Opinions: map[ledger.Stance]map[ident.PublicKey]ident.Signed{ledger.Approve: {}, ledger.Veto: {}},
			held: map[ident.PublicKey]*ledger.Case{},
		}}
		all[r.CID()] = k
	}
	if k.Papers.held[m.Node] != nil {
		return // a member that shows a case twice is heard once
	}
	k.Papers.held[m.Node] = shown
	// A charter's name does not cover its signature: one member could spoil it for all.
	if r.Kind == ledger.RequestCharter && !mayFollow(c, k.Papers.Successor) {
		k.Papers.Successor = shown.Successor
	}
	k.Approvals = addVoices(c, k, k.Approvals, ledger.Approve, shown.Approvals)
	k.Vetoes = addVoices(c, k, k.Vetoes, ledger.Veto, shown.Vetoes)
	v := CaseView{Member: m.Name, State: shown.State, Why: shown.Why, First: ledger.Time(shown.First)}
	if shown.Approved > 0 {
		v.Approved = ledger.Time(shown.Approved)
	}
	k.Views = append(k.Views, v)
}

// mayFollow reports whether a signed charter is a successor of the one in force.
func mayFollow(c poll.Council, successor ident.Signed) bool {
	_, err := ledger.VerifyNextCharter(successor, c.InForce)
	return err == nil
}

// addVoices adds the opinions that a member has to the voices, where who signed has a say.
func addVoices(c poll.Council, k *Case, voices []Voice, stance ledger.Stance, list []ident.Signed) []Voice {
	counted := map[ident.PublicKey]bool{} // a member may show one twice
	for _, signed := range list {
		o, err := ledger.ReadOpinion(signed, stance)
		if err != nil || counted[o.By] || k.Request.CheckVoice(c, stance, o.By, c.Now()) != nil {
			continue
		}
		counted[o.By] = true
		i := slices.IndexFunc(voices, func(v Voice) bool { return v.Key == o.By })
		if i < 0 {
			k.Papers.Opinions[stance][o.By] = signed
			voices = append(voices, Voice{Key: o.By, Name: nameOf(c, o.By), Time: ledger.Time(o.Clock)})
			i = len(voices) - 1
		}
		voices[i].Kept++
	}
	return voices
}

// dropDeviceVetoes removes the vetoes that do not count against a renewal. It runs once all members are heard,
// since the one that shows such a veto may show a spoilt successor with it.
func dropDeviceVetoes(c poll.Council, k *Case) {
	if len(k.Vetoes) == 0 || !k.OnlyOwnerVetoes(c.InForce) {
		return
	}
	k.Vetoes = slices.DeleteFunc(k.Vetoes, func(v Voice) bool { return v.Key != c.InForce.Owner })
	maps.DeleteFunc(k.Papers.Opinions[ledger.Veto], func(by ident.PublicKey, _ ident.Signed) bool { return by != c.InForce.Owner })
}

// nameOf returns how a key that may ask or have a say is called.
func nameOf(c poll.Council, key ident.PublicKey) string {
	if g, ok := c.InForce.Guardian(key); ok {
		return g.Name
	}
	if key == c.InForce.Owner {
		return "the owner"
	}
	if g, ok, _ := c.Grants(key); ok {
		return g.Name
	}
	return key.Short()
}

// isRelevant reports whether a request is worth a person's time: who asks may ask, or more
// members than can lie say that they keep it. A visitor knows no devices, so a guardian's approval is enough.
func isRelevant(c poll.Council, k Case) bool {
	if _, enrolled, revoked := c.Grant(k.Request.By); !enrolled && !revoked && len(k.Approvals) > 0 && k.Request.Charter == c.InForce.CID() {
		return true
	}
	return ledger.CheckAsker(c, k.Request, c.Now()) == nil || len(k.Views) > ledger.Faults(k.Members)
}
