package vault_test

import (
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/vault"
)

// A merchant who has found its operators once dials them and no stranger.
func TestBackupMeetsNoStranger(t *testing.T) {
	t.Parallel()
	n := newNetwork(t, 5, 5)
	var own, others []ident.PublicKey
	for _, m := range createVault(t, n).charter().Members {
		if m.Name == n.OperatorOf("node-1") { // by whom the network is joined
			own = append(own, m.Operator)
		} else {
			others = append(others, m.Operator)
		}
	}
	own = append(own, others[:2]...)
	m := createOn(t, n, time.Hour, own...)
	m.backup(makeTree(t, 51))
	s := m.open()
	defer s.Close()
	if _, err := s.Begin(t.Context()); err != nil {
		t.Fatal(err)
	}
	if r, err := s.Backup(t.Context(), vault.Backup{Paths: []string{makeTree(t, 52)}, Program: "test"}); err != nil || !r.Complete() {
		t.Fatal(err)
	}
	met := s.Met()
	for o := range met {
		if !slices.Contains(own, o) {
			t.Error("a stranger is met")
		}
	}
	if len(met) != len(own) {
		t.Errorf("%d operators of %d are met", len(met), len(own))
	}
}
