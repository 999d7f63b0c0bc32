//go:build slow

package upkeep

import (
	"context"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodetest"
	"holdfast/p2p"
	"holdfast/p2p/rpc/pipenet"
	"holdfast/p2p/shardrpc"
)

// No regular round runs here: each audit is the result of an event.
func TestEventsStartAnAudit(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	_, err := b.Ledgers.Accept(t.Context(), b.Vault.Signed)
	must(t, err)
	b.Commit(1)
	vault, calls := b.Vault.ID(), 0
	nodes := []p2p.Node{
		{Certificate: b.Vault.Members[1].Describe(), Seen: b.Clock.Now()},
		{Certificate: ledgertest.NewMember("stranger").Describe(), Seen: b.Clock.Now()},
	}
	client := shardrpc.NewClient(pipenet.New().Host(b.Keys.Cert.Node), shardrpc.Limits{})
	t.Cleanup(client.Close)
	a := NewAuditor(AuditorConfig{
		Volume: b.Volume, Node: b.Keys.Cert.Node, Shelf: b.Shelf, Holders: client, Throttle: b.Throttle, Log: b.Log,
		Policy: nodetest.Policy(t, nodeconfig.Config{}, b.Clock.Now), Doubt: func() error { return nil }, Dialled: unreachable,
		Known: func() []p2p.Node { return nodes }, OnEvent: func(ident.CID) { calls++ },
	}, nodeconfig.Config{})
	a.networks.After = func(time.Duration) <-chan time.Time { return nil } // each look waits for its audits
	audits := func() bool {
		calls = 0
		must(t, a.followEvents(t.Context()))
		return calls > 0
	}
	for _, c := range []struct {
		name   string
		happen func()
		want   bool
	}{
		{"nothing", func() {}, false},
		{"a stranger drains", func() { nodes[1].State = p2p.Draining }, false},
		{"a holder drains", func() { nodes[0].State = p2p.Draining }, true},
		{"it still drains", func() {}, false},
		{"it has a new volume", func() { nodes[0].Certificate.Vote = ledgertest.Key("new").Public() }, true},
		{"a new charter", func() { a.Hurry(vault) }, true},
	} {
		if c.happen(); audits() != c.want {
			t.Errorf("%s: audited %v", c.name, !c.want)
		}
	}
	if h, _ := b.Stores().Board.Holder(vault, nodes[0].Certificate.Node); h.State != ledger.HolderDraining {
		t.Errorf("the holder that drains is %q", h.State)
	}
	for taken := 3; taken <= mostEvents; taken++ {
		if a.Hurry(vault); audits() != (taken < mostEvents) {
			t.Errorf("the limit is wrong after %d events", taken)
		}
	}
	must(t, a.round(t.Context()))
	if a.Hurry(vault); !audits() {
		t.Error("a round does not renew the limit")
	}
}

func unreachable(context.Context, ident.PublicKey) error { return nodetest.ErrNoAnswer }
