package member_test

import (
	"slices"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// with returns a change that adds a member to a charter.
func with(m ledger.Member) func(*ledger.Charter) {
	return func(c *ledger.Charter) {
		c.Members = append(c.Members, m)
		slices.SortFunc(c.Members, func(a, b ledger.Member) int { return a.Operator.Compare(b.Operator) })
	}
}

// Charters are public, so a stranger can name a member's vote key in a vault of its own. Nothing that
// happens to that vault may destroy the key.
func TestOtherVaultsDestroyNoKey(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	for name, misuse := range map[string]func(*testing.T, *member.Store, ledger.Member){
		"in a first charter": nameInAnIdleVault, "in a successor": nameInAPastCharter,
	} {
		for _, key := range []string{"first", "renewed"} {
			t.Run(name+", "+key+" key", func(t *testing.T) {
				v := ledgertest.NewVault("victim", 4)
				cfg := config(t.TempDir(), v, 0)
				s := open(t, cfg)
				cert := must(ledger.VerifyNodeCertificate(v.Members[0].Certificate))
				m := v.Charter.Members[0]
				fresh := func(vault ident.CID) func(*ledger.Charter) {
					m.Vote = must(ledger.VerifyMemberKey(must(s.Key(vault, [16]byte{1}, "")), cert, vault, [16]byte{1})).Vote
					return func(c *ledger.Charter) { c.Members[0] = m }
				}
				if key == "first" {
					v = v.Change("victim", fresh(ident.CID{}))
					must(s.Accept(v.Signed))
				} else {
					must(s.Accept(v.Signed))
					succeedBy(t, s, v, v.OwnerLane(), fresh(v.ID()))
				}
				for range 2 { // before and after a restart
					misuse(t, s, m)
					mustNot(t, s.Close())
					s = open(t, cfg)
					if _, lost := s.VotesLost(v.ID()); lost {
						t.Fatal("the vote key is destroyed")
					}
				}
			})
		}
	}
}

// succeedBy brings a successor into force at one store, signed by the first members of v.
func succeedBy(t *testing.T, s *member.Store, v *ledgertest.Vault, owner *ledgertest.Lane, change func(*ledger.Charter)) {
	t.Helper()
	next := v.Next(change)
	step := owner.Succession(ledger.CharterBody{Charter: next, Freezes: v.Freezes(owner)})
	mustNot(t, s.Adopt(v.ID(), ident.PublicKey{}, v.Final(step)))
	owner.Advance(step)
	v.Charter = must(ledger.VerifyNextCharter(next, v.Charter))
}

// nameInAnIdleVault names m in a vault that stays empty until it is swept.
func nameInAnIdleVault(t *testing.T, s *member.Store, m ledger.Member) {
	v := ledgertest.NewVault("stranger", 4).Change("stranger", with(m))
	for _, waiting := range []bool{false, true} {
		if waiting {
			must(s.Key(v.ID(), [16]byte{2}, "a network"))
		}
		if _, err := s.Accept(v.Signed); err == nil {
			t.Error("a vault is accepted under the vote key of another one")
		}
		for range 32 {
			must(s.SweepVaults(func(id ident.CID) bool { return id != v.ID() }))
		}
	}
}

// nameInAPastCharter names m in a successor, asks for its loss, and removes it again.
func nameInAPastCharter(t *testing.T, s *member.Store, m ledger.Member) {
	v := ledgertest.NewVault("stranger "+string(rune('a'+len(s.All()))), 4)
	owner, strangers := v.OwnerLane(), v.Charter.Members
	must(s.Key(v.ID(), [16]byte{2}, "a network"))
	must(s.Accept(v.Signed))
	succeedBy(t, s, v, owner, with(m))
	if _, err := s.Loss(v.ID(), [16]byte{2}); err != nil {
		t.Errorf("the member has a key in the stranger's vault: %v", err)
	}
	succeedBy(t, s, v, owner, func(c *ledger.Charter) { c.Members = strangers })
	var heads []ident.Signed
	for _, one := range v.Members {
		heads = append(heads, must(ledger.SignHeads(one.Vote, ledger.Heads{
			Vault: v.ID(), Charter: v.Charter.CID(), Operator: one.Operator.Public(), Clock: ledger.Millis(ledgertest.Start()),
		})))
	}
	mustNot(t, s.DropKeys(v.ID(), [16]byte{}, heads))
}
