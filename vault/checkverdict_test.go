package vault_test

import (
	"testing"

	"holdfast/testnet"
	"holdfast/vault"
)

func TestCheckCountsVotesAtItsEnd(t *testing.T) {
	t.Parallel()
	n := newNetwork(t, 4, 4)
	m := createCoded(t, n, mustCode(t, "1/4"))
	m.backup(makeTree(t, 3))
	s := m.open()
	before, err := s.Sync(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	h, err := s.Check(t.Context(), vault.CheckOptions{ReadData: 1})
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
		st, standing, err := s.StatusAfter(t.Context(), &h, before)
		if v := h.Findings(st, standing).Verdict(); err != nil || v.Safe() || st.AcceptsBackups() || dead == 1 && st.Voters.Able != 2 {
			t.Errorf("%d of 4 members have died: verdict %s, %d can vote: %v", dead+1, v, st.Voters.Able, err)
		}
	}
}
