//go:build slow

package upkeep_test

import (
	"context"
	"sync"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/members"
	"holdfast/node/nodetest"
	"holdfast/node/policy"
	"holdfast/node/upkeep"
	"holdfast/p2p/shardrpc"
	"holdfast/store/logs"
)

// healing is the first three members of a vault. The fourth is down.
type healing struct {
	t       *testing.T
	nodes   []*nodetest.Bench
	keepers []*upkeep.LogKeeper

	mu   sync.Mutex
	sent int // files that were taken
}

func newHealing(t *testing.T) *healing {
	h, v := &healing{t: t}, ledgertest.NewVault("bench", 4)
	for i := range 3 {
		h.nodes = append(h.nodes, nodetest.NewBenchOf(t, t.TempDir(), v, i))
		if _, err := h.nodes[i].Ledgers.Accept(t.Context(), v.Signed); err != nil {
			t.Fatal(err)
		}
	}
	for _, b := range h.nodes {
		h.keepers = append(h.keepers, h.keeperOf(b))
	}
	return h
}

func (h *healing) keeperOf(b *nodetest.Bench) *upkeep.LogKeeper {
	clients, shown := map[ident.PublicKey]*shardrpc.Client{}, shardrpc.Credential{Charter: b.Vault.Signed}
	for _, other := range h.nodes {
		clients[other.Keys.Cert.Node] = other.Dial(b.Keys.Cert.Node)
	}
	return &upkeep.LogKeeper{
		Volume: b.Volume, Charters: &members.Charters{Volume: b.Volume, Witnesses: &nodetest.FakeWitnesses{Vault: b.Vault}, Log: b.Log},
		Keys: b.Keys, Intent: func() policy.Intent { return policy.Intent{} }, Wait: time.Hour, Grace: 10 * time.Hour, Now: b.Clock.Now, Log: b.Log,
		Give: func(ctx context.Context, _ ledger.Chain, node ident.PublicKey, n logs.Name, file []byte) error {
			if clients[node] == nil {
				return context.DeadlineExceeded
			}
			h.mu.Lock()
			h.sent++
			h.mu.Unlock()
			return clients[node].Handover(ctx, node, b.Vault.ID(), shown, n, file)
		},
		List: func(ctx context.Context, _ ledger.Chain, node ident.PublicKey, q logs.Query) (logs.Listing, error) {
			if clients[node] == nil {
				return logs.Listing{}, context.DeadlineExceeded
			}
			return clients[node].Logs(node, b.Vault.ID(), shown).List(ctx, q)
		},
	}
}

// after lets time pass and one node look, and returns how many files it has sent.
func (h *healing) after(d time.Duration, node int) int {
	for _, b := range h.nodes {
		b.Clock.Advance(d)
	}
	h.sent = 0
	if err := h.keepers[node].HandOver(h.t.Context()); err != nil {
		h.t.Fatal(err)
	}
	return h.sent
}

func TestALogIsHandedOverOnlyWhenItsWriterIsGone(t *testing.T) {
	h, ctx := newHealing(t), t.Context()
	g := h.nodes[0].Gateway("device", ledger.Full)
	if err := g.Append(ctx, g.Log(1), 0, []byte("record")); err != nil {
		t.Fatal(err)
	}
	if sent := h.after(9*time.Hour, 0); sent != 0 {
		t.Errorf("within the grace, %d files are sent", sent)
	}
	h.nodes[0].Clock.Advance(2 * time.Hour)
	if _, err := g.List(ctx, logs.Query{From: g.Log(1), Writer: true}); err != nil {
		t.Fatal(err)
	}
	if sent := h.after(time.Minute, 0); sent != 0 {
		t.Errorf("while the writer is heard, %d files are sent", sent)
	}
	if sent := h.after(time.Hour, 0); sent != 4 {
		t.Errorf("%d files are sent; want a statement and a log for two members", sent)
	}
	h.keepers[0] = h.keeperOf(h.nodes[0])
	if sent := h.after(time.Hour, 0); sent != 0 {
		t.Errorf("a restarted node sends %d files again", sent)
	}
}

// The seat has reached only one member before it died. That member also has junk, which no statement names.
func TestAMemberPassesStatedCopiesOn(t *testing.T) {
	h, ctx := newHealing(t), t.Context()
	g := h.nodes[0].Gateway("device", ledger.Full)
	if err := g.Append(ctx, g.Log(1), 0, []byte("record")); err != nil {
		t.Fatal(err)
	}
	give, first := h.keepers[0].Give, h.nodes[1].Keys.Cert.Node
	h.keepers[0].Give = func(ctx context.Context, chain ledger.Chain, node ident.PublicKey, n logs.Name, file []byte) error {
		if node != first {
			return context.DeadlineExceeded
		}
		return give(ctx, chain, node, n, file)
	}
	h.after(11*time.Hour, 0)
	if err := give(ctx, ledger.Chain{}, first, g.Log(2), []byte("junk")); err != nil {
		t.Fatal(err)
	}
	h.after(2*time.Hour, 1)
	if got := h.nodes[2].Stores().Logs.Uncovered(h.nodes[2].Vault.ID()); len(got) != 2 || got[0].Number != 1 || !got[1].IsStatement() {
		t.Errorf("the other member has %+v", got)
	}
}
