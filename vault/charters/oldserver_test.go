//go:build slow

package charters

import (
	"testing"
	"time"

	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

func TestOnlyAnOlderCertificateForAnotherKeyIsReplaced(t *testing.T) {
	m, other, now := ledgertest.NewMember("bakery"), ledgertest.NewMember("cafe"), ledgertest.Start()
	issue := func(vote string, age time.Duration) ledger.NodeCertificate {
		c := m.Describe()
		c.Operator, c.Vote, c.Issued = m.Operator.Public(), ledgertest.Key(vote).Public(), ledger.Millis(now.Add(-age))
		return c
	}
	recording := func(c ledger.NodeCertificate) ledger.Charter {
		signed, err := ledger.SignNodeCertificate(m.Operator, c)
		if err != nil {
			t.Fatal(err)
		}
		return ledger.Charter{Keys: []ledger.KeyProof{{Cert: other.Certificate}, {Cert: signed}}}
	}
	old, rebuilt := issue("old", 9*time.Hour), issue("rebuilt", 5*time.Hour)
	without := ledger.Charter{Keys: []ledger.KeyProof{{Cert: other.Certificate}}}
	for name, c := range map[string]struct {
		shown    ledger.NodeCertificate
		charters []ledger.Charter
		want     bool
	}{
		"the old server":                   {old, []ledger.Charter{recording(old), recording(rebuilt)}, true},
		"after a change that it missed":    {old, []ledger.Charter{recording(rebuilt), without}, true},
		"the rebuilt server":               {rebuilt, []ledger.Charter{recording(rebuilt)}, false},
		"a second rebuild":                 {issue("third", time.Hour), []ledger.Charter{recording(rebuilt)}, false},
		"the old server, certified again":  {issue("old", time.Hour), []ledger.Charter{recording(rebuilt)}, false},
		"an image from before a renewal":   {old, []ledger.Charter{recording(issue("old", time.Hour))}, false},
		"a node that no charter records":   {old, []ledger.Charter{without}, false},
		"a rebuild under a clock too fast": {old, []ledger.Charter{recording(issue("rebuilt", -time.Hour))}, false},
	} {
		if got := isReplaced(c.shown, c.charters, now); got != c.want {
			t.Errorf("%s: replaced is %v", name, got)
		}
	}
}
