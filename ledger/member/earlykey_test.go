package member_test

import (
	"errors"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// Whoever has the owner's key knows the nonces of the charters that he will bring in. A key that he asks
// for early could be evicted, and its word would still be good for the other members.
func TestWordsGetNoKeyThatCanBeEvicted(t *testing.T) {
	w := newWorld(t, 5)
	without := w.vault.Next(func(c *ledger.Charter) {
		c.Members, c.Admitted = c.Members[:4], []ident.PublicKey{c.Members[4].Operator}
	})
	_, err := w.stores[4].Key(w.id(), ledger.KeyNonce(without.CID()), "thief")
	wantErr(t, err, ledger.ErrBehind)

	w.succeed(without, false, 0, 1, 2, 3, 4)
	_, err = w.stores[4].Key(w.id(), ledger.KeyNonce(w.vault.Next(nil).CID()), "thief")
	if !errors.Is(err, ledger.ErrBehind) {
		t.Errorf("a former member, which can return without waiting: %v", err)
	}
	must(w.stores[4].Key(w.id(), ledger.KeyNonce(without.CID()), "owner"))
	if n := w.stores[4].PendingKeys(); n != 0 {
		t.Errorf("%d keys can be evicted", n)
	}
}

// A node can have been asked before it was a member. It keeps such a key from its freeze or vote on:
// the successor may be withheld until the keys of all members are evicted.
func TestKeyOfASuccessorOutlastsTheVote(t *testing.T) {
	for _, step := range []string{"freeze", "vote"} {
		t.Run(step, func(t *testing.T) {
			v := ledgertest.NewVault("early", 1)
			owner, cfg := v.OwnerLane(), config(t.TempDir(), v, 0)
			s, nonce := open(t, cfg), ledger.KeyNonce(v.Next(nil).CID())
			word := must(s.Key(v.ID(), nonce, "thief"))
			cert := must(ledger.VerifyNodeCertificate(v.Members[0].Certificate))
			key := must(ledger.VerifyMemberKey(word, cert, v.ID(), nonce)).Vote
			mustNot(t, s.Close())
			cfg.Now = later(member.PendingKey)
			s = open(t, cfg)
			must(s.Key(v.ID(), [16]byte{1}, "thief")) // only the newest leaves the limit with the acceptance
			must(s.Accept(v.Signed))
			succeedBy(t, s, v, owner, nil)
			mustNot(t, s.Close())
			s = open(t, cfg)
			if n := s.PendingKeys(); n != 1 {
				t.Fatalf("%d keys can be evicted before the %s", n, step)
			}

			next := v.Next(func(c *ledger.Charter) {
				c.Members[0].Vote, c.Keys = key, []ledger.KeyProof{{Word: word, Cert: v.Members[0].Certificate}}
			})
			if step == "freeze" {
				must(s.Freeze(v.ID(), next))
			} else {
				e := owner.Succession(ledger.CharterBody{Charter: next, Freezes: []ident.Signed{v.Freeze(v.Members[0], owner)}})
				must(s.Propose(v.ID(), e.Proposal, e.Signed, e.Body))
			}
			mustNot(t, s.Close())
			if n := open(t, cfg).PendingKeys(); n != 0 {
				t.Errorf("the key that the successor names can be evicted")
			}
		})
	}
}
