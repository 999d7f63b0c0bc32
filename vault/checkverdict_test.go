//go:build slow

package vault_test

import (
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/testnet"
	"holdfast/vault/check"
	"holdfast/vault/clienttest"
	"holdfast/vault/status"
)

func TestCheckCountsVotesAtItsEnd(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := createCoded(t, n, mustCode(t, "1/4"))
	m.Backup(makeTree(t, 3))
	s := m.Open()
	before, err := s.Replica.Sync(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	h, err := check.Run(t.Context(), s, check.Options{ReadData: 1})
	if err != nil {
		t.Fatal(err)
	}
	for dead, name := range n.Names() {
		if _, err := n.Break(t.Context(), testnet.Kill, name); err != nil {
			t.Fatal(err)
		}
		if dead%2 == 0 {
			continue
		}
		st, standing, err := check.StatusAfter(t.Context(), s, &h, before)
		if v := h.Findings(st, standing).Verdict(); err != nil || v.Safe() || st.AcceptsBackups() || dead == 1 && st.Voters.Able != 2 {
			t.Errorf("%d of 4 members have died: verdict %s, %d can vote: %v", dead+1, v, st.Voters.Able, err)
		}
	}
}

// While a full check runs, shards that it has read are rebuilt on a new node, which then dies.
func TestCheckVouchesForNoNewHolder(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx, n := t.Context(), newHastyNetwork(t, 4)
	m := createCoded(t, n, mustCode(t, "2/4"))
	m.Backup(makeTree(t, 3))
	s := m.Open()
	before, err := s.Replica.Sync(ctx)
	must(before, err)
	h, err := check.Run(ctx, s, check.Options{ReadData: 1})
	must(h, err)
	spare, err := n.Add(ctx, n.OperatorOf("node-1"))
	must(spare, err)
	must(n.Break(ctx, testnet.Kill, "node-1"))
	statusUntil(m, status.Status.Whole)
	must(n.Break(ctx, testnet.Kill, spare))
	st, standing, err := check.StatusAfter(ctx, s, &h, before)
	must(st, err)
	if f := h.Findings(st, standing); f.Missing == 0 {
		t.Errorf("%d of %d shards are there, and the verdict is %s", st.Report.Live, st.Report.Shards, f.Verdict())
	}
}
