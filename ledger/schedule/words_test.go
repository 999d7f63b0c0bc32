package schedule

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/erasure"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// thief has the owner's key alone: no guardian, no patience. It makes one charter after
// another, whatever comes into force at once, and wants what only a majority may do.
//
// One schedule is the charters that it has brought into force, and one more draft. Signing costs
// far more than judging, so the schedules of a thief share their beginnings.
type thief struct {
	random    *rand.Rand
	vault     *ledgertest.Vault
	owner     *ledgertest.Lane
	chain     ledger.Chain
	honest    []ledger.Member // the operators of the first charter, members or not
	strangers []ledger.Member
	robbed    map[ident.PublicKey]ledger.Member // the honest ones, with vote keys that the thief has
	weak      ledger.Rule                       // that the members leave out; none if negative
	played    int                               // schedules that ended in a valid draft
}

// unproved is a weakness: members let a successor name vote keys without the words of their
// nodes, each for others than itself.
const unproved ledger.Rule = -2

// draftsPerCharter is how many successors a thief tries before it goes on with one.
const draftsPerCharter = 60

func newThief(random *rand.Rand, weak ledger.Rule) *thief {
	t := &thief{random: random, weak: weak, robbed: map[ident.PublicKey]ledger.Member{}}
	holders := operators("holder", random.IntN(2)*random.IntN(12))
	v := ledgertest.NewVault("words", 2+random.IntN(12))
	t.vault = v.Change("words", func(c *ledger.Charter) {
		for _, h := range holders {
			c.Admitted = append(c.Admitted, h.Operator.Public())
		}
		slices.SortFunc(c.Admitted, ident.PublicKey.Compare)
		if random.IntN(2) == 0 { // else the holders came after the code was chosen
			c.Code = ledger.Code(must(erasure.ForOperators(c.Operators())))
		}
		if random.IntN(4) > 0 {
			ledgertest.Guardians(3, 2)(c)
		}
	})
	t.owner, t.chain = t.vault.OwnerLane(), must(ledger.NewChain(t.vault.Signed))
	for _, m := range slices.Concat(v.Members, holders) {
		robbed := m.Renewed("stolen")
		t.honest, t.robbed[m.Operator.Public()] = append(t.honest, m.Listed()), robbed.Listed()
		t.vault.Others = append(t.vault.Others, m, robbed)
	}
	for _, m := range operators("stranger", 8) {
		t.strangers, t.vault.Others = append(t.strangers, m.Listed()), append(t.vault.Others, m)
	}
	return t
}

func operators(name string, n int) []ledgertest.Member {
	var out []ledgertest.Member
	for i := range n {
		out = append(out, ledgertest.NewMember(fmt.Sprint(name, " ", i)))
	}
	return out
}

// waits reports whether members refuse to bring a valid draft into force at once.
func (t *thief) waits(next ledger.Charter) bool {
	w := t.chain.Waiting(next, ledgertest.Start().Add(time.Hour))
	return w.Waited || slices.ContainsFunc(append(w.Lowers, w.Cools...), func(r ledger.Reason) bool { return r.Rule != t.weak })
}

// enact brings a draft that need not wait into force, unless members miss the word for a vote key.
func (t *thief) enact(draft ledger.Charter) bool {
	signed := t.vault.Next(func(c *ledger.Charter) { *c = draft })
	next := must(ledger.VerifyNextCharter(signed, t.vault.Charter))
	if t.weak != unproved && ledger.CheckVoteKeys(t.vault.Charter, next, ledgertest.Start()) != nil {
		return false
	}
	s := t.owner.Succession(ledger.CharterBody{Charter: signed, Freezes: t.vault.Freezes(t.owner)})
	t.chain = must(t.chain.Append(t.vault.Final(s)))
	t.owner.Advance(s)
	t.vault.GoOver(signed)
	return true
}

// step tries successors, and goes on with one that gains something or else with any. It says what
// was gained, and whether a charter came into force.
func (t *thief) step() (got string, on bool) {
	charters := append(t.chain.Since(t.chain.ID()), ledger.Charter{})
	var harmless []ledger.Charter
	for range draftsPerCharter {
		next := t.draft()
		if next.Validate() != nil {
			continue
		}
		if t.played++; t.waits(next) {
			continue
		}
		charters[len(charters)-1] = next
		if got = t.prey(charters); got == "" {
			harmless = append(harmless, next)
		} else if t.enact(next) {
			return got, true
		}
	}
	return "", slices.ContainsFunc(harmless, t.enact)
}

// story lists the charters in force, a line each.
func (t *thief) story() string {
	var b strings.Builder
	for _, c := range t.chain.Since(t.chain.ID()) {
		strangers := count(t.strangers, func(m ledger.Member) bool { return c.Admits(m.Operator) })
		fmt.Fprintf(&b, "\n%d members, %d operators, %d of them strangers, code %v", len(c.Members), c.Operators(), strangers, c.Code)
	}
	return b.String()
}

// steal plays such thieves until one gets something, or so many schedules are played.
func steal(seed uint64, schedules int, weak ledger.Rule) (got, story string) {
	for i := uint64(0); schedules > 0; i++ {
		t := newThief(rand.New(rand.NewPCG(seed, i)), weak)
		for on := true; on; {
			if got, on = t.step(); got != "" {
				return got, t.story()
			}
		}
		schedules -= t.played
	}
	return "", ""
}

// TestWordsAlone: whatever the owner's key makes of a vault at once, the law holds; and
// each rule by which successors wait is needed for that.
func TestWordsAlone(t *testing.T) {
	effort.Slow(t)
	s := seeded.Seed(t)
	if got, story := steal(s, *schedules, -1); got != "" {
		t.Errorf("the words alone get %s:%s", got, story)
	}
	for what, weak := range map[string]ledger.Rule{
		"strangers": ledger.RuleStrangers, "thin": ledger.RuleThin, "faults": ledger.RuleFaults, "roster": ledger.RuleRoster,
		"threshold": ledger.RuleThreshold, "pace": ledger.RulePace, "words for vote keys": unproved,
		"dropped holders": ledger.RuleDropped, "retention": ledger.RuleRetention, "members in turn": ledger.RuleProtection,
	} {
		got, _ := steal(s, 500_000, weak)
		t.Logf("without the rule of %s: %s", what, got)
		if got == "" {
			t.Errorf("without the rule of %s nothing is lost", what)
		}
	}
}
