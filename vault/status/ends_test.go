//go:build slow

package status

import (
	"testing"
	"time"

	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p"
	"holdfast/p2p/notice/eviction"
	"holdfast/p2p/poll"
	"holdfast/p2p/shardrpc"
	"holdfast/vault/holders"
	"holdfast/vault/replica/history"
)

func TestWhichGrantsAreTold(t *testing.T) {
	now := ledgertest.Start()
	device := func(r ledger.Rights, left time.Duration) history.Device {
		return history.Device{Grant: ledger.Grant{Rights: r, Expires: ledger.Millis(now.Add(left))}}
	}
	for name, c := range map[string]struct {
		device     history.Device
		own, other bool
	}{
		"no end":           {history.Device{Grant: ledger.Grant{Rights: ledger.Full}}, false, false},
		"far ahead":        {device(ledger.Full, ledger.Notice), false, false},
		"a writer":         {device(ledger.Append, ledger.Notice-time.Second), true, true},
		"a reader":         {device(ledger.Read, time.Hour), true, false},
		"ended lately":     {device(ledger.Append, -time.Hour), true, true},
		"ended long ago":   {device(ledger.Append, -ledger.Notice), true, false},
		"a revoked device": {history.Device{Grant: device(ledger.Full, time.Hour).Grant, Revoked: true}, false, false},
	} {
		_, own := grantEnd(c.device, true, now)
		if _, other := grantEnd(c.device, false, now); own != c.own || other != c.other {
			t.Errorf("%s: told on itself %v, on others %v", name, own, other)
		}
	}
}

// The drain of a dead vault never ends, so its operator is likely to evict the vault.
func TestADrainingNodeTellsOfItsEvictionOnly(t *testing.T) {
	now := ledgertest.Start()
	member := ledger.Member{Operator: ledgertest.Key("operator").Public(), Node: ledgertest.Key("node").Public(), Name: "one"}
	node := p2p.Node{Certificate: ledger.NodeCertificate{Operator: member.Operator, Node: member.Node}, State: p2p.Draining, Seen: now}
	asked, draining := whomToAsk(ledger.Charter{Members: []ledger.Member{member}}, []p2p.Node{node})
	if len(asked) != 1 {
		t.Fatalf("%d nodes are asked", len(asked))
	}
	info := shardrpc.Info{Until: now.Add(time.Hour), Eviction: eviction.Notice{Ends: ledger.Millis(now.Add(ledger.Notice))}}
	answers := []poll.Answer[shardrpc.Info]{{Member: asked[0], Value: info}}
	ends := append(allowanceEnds(answers, draining, now), holders.EvictionEnds(poll.Council{Now: ledgertest.Start}, noticesIn(answers))...)
	if len(ends) != 1 || ends[0].Kind != holders.EndEviction {
		t.Errorf("the ends are %+v", ends)
	}
}
