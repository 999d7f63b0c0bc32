//go:build slow

package drain

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/nodetest"
	"holdfast/node/upkeep"
	"holdfast/store/logs"
	"holdfast/store/logstore"
)

// The gateway is dead, so its log is never covered. One member is down at first.
func TestDrainWaitsForLogs(t *testing.T) {
	t.Parallel()
	d, ctx := newDraining(t), t.Context()
	g := d.Gateway("device", ledger.Full)
	must(t, g.Append(ctx, g.Log(1), 0, []byte("record")))
	down, given := d.Vault.Members[3].Node.Public(), make(chan string, 8)
	k := &upkeep.LogKeeper{
		Volume: d.Bench.Volume, Charters: d.Charters, Keys: d.Bench.Keys, Grace: 10 * time.Hour, Intent: d.orders.Intent, Wait: time.Hour, Now: d.Clock.Now, Log: d.Bench.Log,
		Give: func(_ context.Context, _ ledger.Chain, node ident.PublicKey, name logs.Name, file []byte) error {
			if node == down {
				return errors.New("no answer")
			}
			if !name.IsStatement() {
				given <- string(file)
			}
			return nil
		},
	}
	d.Handed = k.Handed
	after := func(wait time.Duration) Status {
		d.Clock.Advance(wait)
		must(t, k.HandOver(ctx))
		return d.look(t)
	}
	if after(2 * time.Hour); len(given) > 0 {
		t.Error("a node that stays hands a log over")
	}
	d.drain(d.Clock.Now())
	if got := after(time.Minute); got.Done || got.Receipt != "" || got.Vaults[0].Logs != 1 || len(given) > 0 {
		t.Errorf("the gateway may still commit: %+v", got)
	}
	if got := after(time.Hour); got.Done || got.Receipt != "" || !strings.HasSuffix(got.Vaults[0].Waits, "waiting for "+d.Vault.Charter.Members[memberIndex(d, down)].Name) {
		t.Errorf("two members have a copy: %+v", got)
	}
	down = ident.PublicKey{}
	if got := after(time.Minute); !got.Done || len(given) != 3 || <-given != "record" {
		t.Errorf("three members have a copy: %+v", got)
	}
	if _, err := g.Read(ctx, g.Log(1), 0, 6); err != nil {
		t.Error("the node's own file:", err)
	}
}

func memberIndex(d *draining, node ident.PublicKey) int {
	return slices.IndexFunc(d.Vault.Charter.Members, func(m ledger.Member) bool { return m.Node == node })
}

// Seven members keep their quorum without two of them, but a log at 2/5 may have had its rows at just those.
func TestCanStopCountsLogs(t *testing.T) {
	t.Parallel()
	v := ledgertest.NewVault("bench", 7).Change("bench", func(c *ledger.Charter) { c.Code = ledger.Code{K: 2, N: 5} })
	b := nodetest.NewBenchOf(t, t.TempDir(), v, 0)
	_, err := b.Ledgers.Accept(t.Context(), v.Signed)
	must(t, err)
	s := checker(t, b, v.Members[:6], nil)
	if can, got := verdictOf(t, s); !can {
		t.Errorf("without a log: %+v", got)
	}
	g := b.Gateway("device", ledger.Full)
	must(t, g.Append(t.Context(), g.Log(1), 0, []byte("record")))
	if can, got := verdictOf(t, s); can || got.Logs != 1 {
		t.Errorf("a member is down: %+v", got)
	}
	if can, got := verdictOf(t, checker(t, b, v.Members, nil)); !can {
		t.Errorf("all are up: %+v", got)
	}
	s.Handed = func(ledger.Charter, logs.File) (bool, []ident.PublicKey) { return true, nil }
	if can, got := verdictOf(t, s); !can {
		t.Errorf("after a handover: %+v", got)
	}
}

// keepStatement stores another member's statement, with a wrong last byte if it has decayed.
func keepStatement(t *testing.T, b *nodetest.Bench, hasDecayed bool) {
	log, signer := b.Gateway("device", ledger.Full).Log(1), b.Vault.Members[1]
	stated := logs.Stated(logs.File{Name: log, Size: 6}, []byte("record"))
	name, file, err := logs.SignStatement(signer.Node, b.Vault.ID(), logs.Statement{Lane: log.Lane, Epoch: 1, Certificate: signer.Certificate, Files: []logs.StatedFile{stated}})
	must(t, err)
	if hasDecayed {
		file[len(file)-1]++
		name.Copy = logs.CopyOf(ident.SumRaw(file).Hash())
	}
	h := logstore.Handover{Name: name, Size: int64(len(file)), Giver: signer.Operator.Public(), Enrolled: true}
	must(t, b.Stores().Logs.Take(t.Context(), b.Vault.ID(), h, bytes.NewReader(file)))
}

func TestDrainWaitsOnlyForAStatementThatVerifies(t *testing.T) {
	t.Parallel()
	for _, hasDecayed := range []bool{false, true} {
		d := newDraining(t)
		keepStatement(t, d.Bench, hasDecayed)
		owed, err := d.Handed.owed(t.Context(), d.Bench.Volume, d.Vault.Charter)
		if err != nil || (owed.files == 0) != hasDecayed {
			t.Errorf("decayed %v: %+v, %v", hasDecayed, owed, err)
		}
	}
}

func TestCanStopCountsNoStatementAsALog(t *testing.T) {
	t.Parallel()
	v := ledgertest.NewVault("bench", 7).Change("bench", func(c *ledger.Charter) { c.Code = ledger.Code{K: 2, N: 5} })
	b := nodetest.NewBenchOf(t, t.TempDir(), v, 0)
	_, err := b.Ledgers.Accept(t.Context(), v.Signed)
	must(t, err)
	keepStatement(t, b, false)
	if can, got := verdictOf(t, checker(t, b, v.Members[:6], nil)); !can || got.Logs != 0 {
		t.Errorf("%+v", got)
	}
}
