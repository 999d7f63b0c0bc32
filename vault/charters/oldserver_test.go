//go:build slow

package charters

import (
	"math/rand/v2"
	"strconv"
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

// twin is one of the servers that share a node key.
type twin struct {
	certificate ledger.NodeCertificate
	isOusted    bool // another server has got the vote with a certificate that was issued after this one's
}

// Servers are rebuilt and certified again, and any of them or none answers a change. A server is refused exactly
// from the time when a later one has got the vote until its operator certifies it again.
func TestAnOustedServerGetsNoVoteBack(t *testing.T) {
	m := ledgertest.NewMember("bakery")
	refusals := 0
	for seed := range uint64(100) {
		rng, now := rand.New(rand.NewPCG(seed, 0)), ledgertest.Start()
		var servers []*twin
		var charters []ledger.Charter
		for step := range 20 {
			now = now.Add(time.Duration(1+rng.IntN(1000)) * time.Minute)
			event := rng.IntN(6)
			if event == 0 || len(servers) == 0 {
				c := m.Describe()
				c.Operator, c.Vote, c.Issued = m.Operator.Public(), ledgertest.Key(strconv.Itoa(step)).Public(), ledger.Millis(now)
				servers = append(servers, &twin{certificate: c})
				continue
			}
			s := servers[rng.IntN(len(servers))]
			switch refused := isReplaced(s.certificate, charters, now); {
			case refused != s.isOusted:
				t.Fatalf("seed %d, step %d: refused is %v, but ousted is %v", seed, step, refused, s.isOusted)
			case event == 1:
				s.certificate.Issued, s.isOusted = ledger.Millis(now), false
			case event == 2: // no server answers
				charters = append(charters, ledger.Charter{})
			case refused:
				charters, refusals = append(charters, ledger.Charter{}), refusals+1
			default:
				charters = append(charters, giveVote(t, m, s, servers))
			}
		}
	}
	if refusals < 20 {
		t.Errorf("the search met only %d refusals", refusals)
	}
}

// giveVote returns the charter that records the winner's certificate, and ousts the servers that were certified before it.
func giveVote(t *testing.T, m ledgertest.Member, winner *twin, servers []*twin) ledger.Charter {
	t.Helper()
	for _, s := range servers {
		s.isOusted = s.isOusted || s.certificate.Issued < winner.certificate.Issued
	}
	signed, err := ledger.SignNodeCertificate(m.Operator, winner.certificate)
	if err != nil {
		t.Fatal(err)
	}
	return ledger.Charter{Keys: []ledger.KeyProof{{Cert: signed}}}
}
