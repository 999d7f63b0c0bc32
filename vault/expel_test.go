//go:build slow

package vault_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/clienttest"
	"holdfast/vault/holders"
)

// getsShards reports whether a backup of new data places shards with an operator.
func getsShards(m *clienttest.Merchant, operator ident.PublicKey, tree string) bool {
	m.T.Helper()
	r := m.Backup(tree)
	s := m.Synced()
	defer s.Close()
	p, err := s.Replica.Body(m.T.Context(), r.Final.Link)
	body, failed := ledger.ParseSnapshotBody(p)
	if err := errors.Join(err, failed); err != nil {
		m.T.Fatal(err)
	}
	return slices.ContainsFunc(body.Holders, func(signed ident.Signed) bool {
		c, err := ledger.VerifyNodeCertificate(signed)
		return err == nil && c.Operator == operator
	})
}

// The words alone can admit an operator, and a holder can misbehave: the owner must be able to remove it.
func TestRemoveOperator(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 5, 5)
	all := charterInForce(clienttest.CreateVault(t, n)).Members
	m := createOn(t, n, 0, all[0].Operator, all[1].Operator, all[2].Operator, all[3].Operator)
	holder := all[4].Operator
	only := []ident.PublicKey{holder}
	if _, err := tryChange(m, charters.Change{Expel: only}); !errors.Is(err, charters.ErrNoHolder) {
		t.Errorf("a stranger is removed: %v", err)
	}
	mustChange(m, charters.Change{Admit: only})
	for seed := uint64(100); !getsShards(m, holder, makeTree(t, seed)); seed++ { // placement is drawn
		if seed == 120 {
			t.Fatal("the admitted operator gets no shards")
		}
	}
	for _, c := range []charters.Change{{Remove: only}, {Replace: map[ident.PublicKey]ident.PublicKey{holder: all[0].Operator}}} {
		if out, err := tryChange(m, c); !errors.Is(err, charters.ErrNoMember) {
			t.Errorf("done %v, still admitted %v: %v", out.Done, out.Charter.Admits(holder), err)
		}
	}

	// While it is down, it is found by what vault show calls it.
	if _, err := n.Break(t.Context(), testnet.Kill, "operator="+all[4].Name); err != nil {
		t.Fatal(err)
	}
	s := m.Synced()
	if found, err := s.Charters.FindOperator(t.Context(), holders.Admitted(s.Replica)[0]); found != holder {
		t.Errorf("found %s: %v", found.Short(), err)
	}
	s.Close()
	if _, err := n.Heal(t.Context(), "operator="+all[4].Name); err != nil {
		t.Fatal(err)
	}

	for range 2 {
		if next := mustChange(m, charters.Change{Expel: only}); next.Number != 3 || next.Admits(holder) {
			t.Fatalf("charter %d admits %v", next.Number, next.Admitted)
		}
	}
	tree := makeTree(t, 52)
	if getsShards(m, holder, tree) {
		t.Error("the removed operator gets shards")
	}
	m.Restore("latest", tree)
}

// An operator that was admitted before it became a member stays admitted when it loses its seat.
func TestUnseatedHolderIsNamed(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 5, 5)
	all := operatorsOf(t, n)
	m := createOn(t, n, 0, all[:4]...)
	mustChange(m, charters.Change{Admit: all[4:]})
	mustChange(m, charters.Change{Add: all[4:]})
	warns := func(c charters.Change) (warned bool) {
		t.Helper()
		o := m.Options()
		warnings := make(chan string, 100)
		o.Warn = func(text string) { warnings <- text }
		s, err := vault.Open(t.Context(), m.Home, "shop", o)
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		if _, err := s.Charters.Change(t.Context(), m.Kit.Entropy, c); err != nil {
			t.Fatal(err)
		}
		for range len(warnings) {
			warned = strings.Contains(<-warnings, "--remove-operator "+all[4].String()) || warned
		}
		return warned
	}
	if !warns(charters.Change{Remove: all[4:]}) {
		t.Error("the owner is not told that it still holds shards")
	}
	if warns(charters.Change{Remove: all[4:], Admit: all[4:]}) || warns(charters.Change{Remove: all[4:], Expel: all[4:]}) {
		t.Error("the owner is warned of what the change asks for, or ends")
	}
}
