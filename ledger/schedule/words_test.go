package schedule

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/seeded"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// thief has the owner's key alone: no guardian, no patience. It makes one charter after
// another, whatever comes into force at once, and wants what only a majority may do.
type thief struct {
	random    *rand.Rand
	vault     *ledgertest.Vault
	owner     *ledgertest.Lane
	chain     ledger.Chain
	strangers []ledgertest.Member
	robbed    []ledgertest.Member // the first members, with vote keys that the thief has
	weak      ledger.Rule         // that the members leave out; none if negative
}

// unproved is a weakness: members let a successor name vote keys without the words of their
// nodes, each for others than itself.
const unproved ledger.Rule = -2

func newThief(random *rand.Rand, weak ledger.Rule) *thief {
	v := ledgertest.NewVault("words", 8).Change("words", ledgertest.Guardians(3, 2))
	t := &thief{random: random, vault: v, owner: v.OwnerLane(), chain: must(ledger.NewChain(v.Signed)), weak: weak}
	for i := range 6 {
		t.strangers = append(t.strangers, ledgertest.NewMember(fmt.Sprint("stranger ", i)))
	}
	for _, m := range v.Members {
		t.robbed = append(t.robbed, m.Renewed("stolen"))
	}
	v.Others = append(slices.Clone(t.strangers), t.robbed...)
	return t
}

// attempt changes one thing of a charter.
func (t *thief) attempt(c *ledger.Charter) {
	who := t.strangers[t.random.IntN(len(t.strangers))]
	key := who.Operator.Public()
	switch t.random.IntN(9) {
	case 0, 1, 2:
		if !c.Admits(key) {
			c.Admitted = append(slices.Clone(c.Admitted), key)
			slices.SortFunc(c.Admitted, ident.PublicKey.Compare)
		}
	case 3:
		i := t.random.IntN(len(c.Members))
		if _, ok := c.Member(key); !ok && !c.Admits(key) {
			c.Members[i] = who.Listed()
			slices.SortFunc(c.Members, func(a, b ledger.Member) int { return a.Operator.Compare(b.Operator) })
		}
	case 4:
		i := t.random.IntN(len(c.Members))
		c.Members = slices.Delete(c.Members, i, i+1)
	case 5:
		c.Code = ledger.Code{K: 4, N: 8 + t.random.IntN(8)}
	case 6:
		c.Threshold = 3
	case 7:
		c.Roster, c.Admitted = ident.SumDagCBOR([]byte("roster")), nil
	case 8:
		m := t.robbed[t.random.IntN(len(t.robbed))].Listed()
		if i := slices.IndexFunc(c.Members, func(o ledger.Member) bool { return o.Operator == m.Operator }); i >= 0 {
			c.Members[i], c.Keys = m, []ledger.KeyProof{}
		}
	}
}

// step brings a successor into force, if its members let that happen at once.
func (t *thief) step() {
	signed := t.vault.Next(t.attempt)
	next := must(ledger.VerifyNextCharter(signed, t.vault.Charter))
	w := t.chain.Waiting(next, ledgertest.Start().Add(time.Hour))
	for _, r := range append(w.Lowers, w.Cools...) {
		if r.Rule != t.weak {
			return
		}
	}
	if w.Waited || t.weak != unproved && ledger.CheckVoteKeys(t.vault.Charter, next, ledgertest.Start()) != nil {
		return
	}
	s := t.owner.Succession(ledger.CharterBody{Charter: signed, Freezes: t.vault.Freezes(t.owner)})
	t.chain = must(t.chain.Append(t.vault.Final(s)))
	t.owner.Advance(s)
	t.vault.GoOver(signed)
}

// prey says what the thief has got, together with as many liars as the first charter
// withstands; empty for nothing.
func (t *thief) prey() string {
	first, now := t.chain.First(), t.chain.Current()
	liars, holders, votes := first.Faults(), first.Faults(), first.Faults()
	for _, s := range t.strangers {
		if now.Admits(s.Operator.Public()) {
			holders++
		}
		if _, ok := now.Member(s.Operator.Public()); ok {
			votes++
		}
	}
	for _, c := range t.chain.Since(first.CID()) {
		if code := c.Coded(); holders*ledger.MostShards(code, now.Operators()) > code.N-code.K {
			return fmt.Sprintf("%d operators may hold more than %d shards of %v", holders, code.N-code.K, code)
		}
	}
	switch {
	case votes >= now.Quorum():
		return fmt.Sprintf("%d of %d votes", votes, len(now.Members))
	case now.Faults() < liars:
		return fmt.Sprintf("%d liars among %d members", liars, len(now.Members))
	case now.Roster.Defined():
		return "a list of holders that members do not know"
	case now.Threshold > first.Threshold:
		return "a veto by the loss of one guardian"
	case t.chain.Len() > ledger.MostHurried+1:
		return fmt.Sprintf("%d charters in an hour", t.chain.Len())
	}
	for _, m := range t.robbed {
		if slices.Contains(now.Members, m.Listed()) {
			votes++
		}
	}
	if votes >= now.Quorum() {
		return fmt.Sprintf("%d of %d votes, some in the name of honest members", votes, len(now.Members))
	}
	return ""
}

// steal plays such thieves until one gets something.
func steal(seed uint64, count int, weak ledger.Rule) string {
	for i := range count {
		t := newThief(rand.New(rand.NewPCG(seed, uint64(i))), weak)
		for range 60 {
			t.step()
			if got := t.prey(); got != "" {
				return got
			}
		}
	}
	return ""
}

// TestWordsAlone: whatever the owner's key makes of a vault at once, the law holds; and
// each rule by which successors wait is needed for that.
func TestWordsAlone(t *testing.T) {
	s := seeded.Seed(t)
	if got := steal(s, *schedules/1000, -1); got != "" {
		t.Error("the words alone get", got)
	}
	for what, weak := range map[string]ledger.Rule{
		"strangers": ledger.RuleStrangers, "thin": ledger.RuleThin, "faults": ledger.RuleFaults, "roster": ledger.RuleRoster,
		"threshold": ledger.RuleThreshold, "pace": ledger.RulePace, "words for vote keys": unproved,
	} {
		got := steal(s, 500, weak)
		t.Logf("without the rule of %s: %s", what, got)
		if got == "" {
			t.Errorf("without the rule of %s nothing is lost", what)
		}
	}
}
