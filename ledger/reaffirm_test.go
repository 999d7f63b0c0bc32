package ledger_test

import (
	"testing"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// The smaller quorum of a rescue certifies only what a full quorum has certified before.
func TestReaffirmedCertificate(t *testing.T) {
	v := ledgertest.NewVault("reaffirm", 4)
	step, other := v.OwnerLane().Revoke(ledgertest.Key("a").Public()), v.OwnerLane().Revoke(ledgertest.Key("b").Public())
	snapshot := v.Lane(ledgertest.Key("a")).Snapshot("s", 1)
	votes := func(s ledgertest.Step, attempt int64, lost ledger.Seats, members ...int) (out []ident.Signed) {
		at := s.Propose().Place
		at.Attempt = attempt
		for _, i := range members {
			m := v.Members[i]
			out = append(out, must(ledger.SignVote(m.Vote, ledger.Vote{Place: at, Entry: s.Entry.CID(), Operator: m.Operator.Public(), Lost: lost})))
		}
		return out
	}
	lost, one, none := ledger.Seats{0b1100}, ledger.Seats{0b1000}, ledger.Seats{}
	good := func(s ledgertest.Step) ledger.Certificate {
		return ledger.Certificate{V: 1, Entry: s.Entry.CID(), Attempt: 1, Votes: votes(s, 1, lost, 0, 1), Lost: lost, Basis: v.CertificateOf(s, 0, 0, 1, 2)}
	}
	for name, change := range map[string]func(*ledger.Certificate){
		"valid":                  func(*ledger.Certificate) {},
		"no basis":               func(c *ledger.Certificate) { c.Basis = nil },
		"basis of another entry": func(c *ledger.Certificate) { c.Basis = good(other).Basis },
		"basis not earlier":      func(c *ledger.Certificate) { c.Basis = v.CertificateOf(step, 1, 0, 1, 2) },
		"basis without a quorum": func(c *ledger.Certificate) {
			c.Basis = must(wire.Encode(ledger.Certificate{V: 1, Entry: c.Entry, Votes: votes(step, 0, none, 0, 1)}))
		},
		"ordinary votes":  func(c *ledger.Certificate) { c.Votes = votes(step, 1, none, 0, 1) },
		"none lost":       func(c *ledger.Certificate) { c.Lost, c.Votes = none, votes(step, 1, none, 0, 1) },
		"too few lost":    func(c *ledger.Certificate) { c.Lost, c.Votes = one, votes(step, 1, one, 0, 1) },
		"a lost voter":    func(c *ledger.Certificate) { c.Votes = votes(step, 1, lost, 0, 2) },
		"one vote":        func(c *ledger.Certificate) { c.Votes = c.Votes[:1] },
		"a device's lane": func(c *ledger.Certificate) { *c = good(snapshot) },
	} {
		c := good(step)
		change(&c)
		if _, err := ledger.VerifyCertificate(must(wire.Encode(c)), v.Charter); (err == nil) != (name == "valid") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
