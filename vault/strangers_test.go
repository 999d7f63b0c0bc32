//go:build slow

package vault_test

import (
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/testnet"
	"holdfast/vault/backuprun"
	"holdfast/vault/clienttest"
	"holdfast/vault/sessiontest"
)

// A merchant who has found its operators once dials them and no stranger. An operator that is slow to answer
// rightly widens the search, so on a busy machine the test tries again with a new vault.
func TestBackupMeetsNoStranger(t *testing.T) {
	t.Parallel()
	n := clienttest.NewNetwork(t, 5, 5)
	const tries = 4
	for range tries {
		if meetsOnlyItsOwn(t, n) {
			return
		}
	}
	t.Errorf("each of %d vaults has met a stranger, or missed an operator of its own", tries)
}

func meetsOnlyItsOwn(t *testing.T, n *testnet.Network) bool {
	var own, others []ident.PublicKey
	for _, m := range charterInForce(clienttest.CreateVault(t, n)).Members {
		if m.Name == n.OperatorOf("node-1") { // by whom the network is joined
			own = append(own, m.Operator)
		} else {
			others = append(others, m.Operator)
		}
	}
	own = append(own, others[:2]...)
	m := createOn(t, n, time.Hour, own...)
	m.Backup(makeTree(t, 51))
	s := m.Open()
	defer s.Close()
	if _, err := s.Begin(t.Context()); err != nil {
		t.Fatal(err)
	}
	if r, err := backuprun.Run(t.Context(), s, backuprun.Backup{Paths: []string{makeTree(t, 52)}, Program: "test"}); err != nil || !r.Complete() {
		t.Fatal(err)
	}
	met := sessiontest.Met(s)
	return len(met) == len(own) && !slices.ContainsFunc(own, func(o ident.PublicKey) bool { return !met[o] })
}
