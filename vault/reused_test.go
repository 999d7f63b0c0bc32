package vault_test

import (
	"errors"
	"testing"

	"holdfast/internal/race"
	"holdfast/ledger"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/holders"
	"holdfast/vault/local"
	"holdfast/vault/segments"
	"holdfast/vault/status"
)

// A backup that builds on earlier segments has no better margin than these have now, although its new
// segments all find holders.
func TestMarginOfReusedSegments(t *testing.T) {
	n := newNetwork(t, 7, 7)
	m := emptyMachine(t, n)
	_, _, err := vault.Create(t.Context(), m.home, vault.CreateOptions{
		Name: "shop", Bootstrap: n.Bootstrap(), Code: mustCode(t, "2/5"), Rights: ledger.Full, Device: "x", Options: m.options(),
		KeepKit: func(local.Kit) error { return nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	tree := makeTree(t, 8)
	m.backup(tree)
	if r := m.backup(tree); r.Outcome() != vault.OutcomeDone || r.Durability.MinShards != 5 {
		t.Fatalf("all holders are up: %s, %+v", r.Outcome(), r.Durability)
	}
	s := m.open()
	if _, err := s.Sync(t.Context()); err != nil {
		t.Fatal(err)
	}
	first, err := segments.OfLane(t.Context(), s.Replica, s.Device(), 1)
	if err != nil {
		t.Fatal(err)
	}
	for _, node := range first.Segments[0].Nodes[:2] {
		if _, err := n.Break(t.Context(), testnet.Kill, "operator="+holders.NodeName(s.Replica, node)); err != nil {
			t.Fatal(err)
		}
	}
	s.Close()
	if r := m.backup(tree); r.Outcome() != vault.OutcomeThin || r.Durability.MinShards != 3 {
		t.Errorf("2 of 5 holders are gone, and 2 operators must be able to fail: %s, %+v", r.Outcome(), r.Durability)
	}
}

// A holder that has failed the members' audits may still list every shard. No margin rests on that.
func TestFailedHoldersGiveNoMargin(t *testing.T) {
	race.Skip(t, race.Sequential)
	m := createVault(t, newNetwork(t, 4, 4))
	tree := makeTree(t, 9)
	m.backup(tree)
	s := m.open()
	if _, err := s.Begin(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.Holders.Weights.Nodes = nil
	for _, member := range s.Charter().Members[:2] {
		s.Holders.Weights.Nodes = append(s.Holders.Weights.Nodes, holders.NodeWeight{Node: member.Node, Lost: true, Failed: true})
	}
	r, err := s.Backup(t.Context(), vault.Backup{Paths: []string{tree}, Program: "test"})
	if err != nil || r.Outcome() != vault.OutcomeThin {
		t.Errorf("2 of 4 holders have failed: %s, %+v, %v", r.Outcome(), r.Durability, err)
	}
}

// Four operators have two shards each of what was stored before four more joined. One of them is then a
// greater loss than for new data, and the backup must say what a status says.
func TestMarginAfterOperatorsHaveJoined(t *testing.T) {
	race.Skip(t, race.Sequential)
	n := newNetwork(t, 8, 8)
	all, m := operatorsOf(t, n), emptyMachine(t, n)
	_, _, err := vault.Create(t.Context(), m.home, vault.CreateOptions{
		Name: "shop", Bootstrap: n.Bootstrap(), Code: mustCode(t, "4/8"), Operators: all[:4], Rights: ledger.Full, Device: "x", Options: m.options(),
		KeepKit: func(k local.Kit) error { m.kit = k; return nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	tree := makeTree(t, 10)
	m.backup(tree)
	keys, appoint := appointing(t, m)
	first := m.changed(appoint).Members[0]
	out, err := m.change(charters.Change{Add: all[4:]})
	if !errors.Is(err, charters.ErrWaits) {
		t.Fatal(err)
	}
	m.approve(out.Request, keys[0])
	m.approve(out.Request, keys[1])
	m.changed(charters.Change{Request: out.Request})
	agree := func(want vault.Outcome) {
		t.Helper()
		r, s := m.backup(tree), m.open()
		defer s.Close()
		standing, err := s.Sync(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		st, err := s.Status(t.Context(), status.StatusSamples)
		if err != nil {
			t.Fatal(err)
		}
		if verdict := st.Findings(standing).Verdict(); r.Outcome() != want || verdict.Safe() == want.Alarms() {
			t.Errorf("%s, want %s: %+v; the status is %s, and %d more operators may fail", r.Outcome(), want, r.Durability, verdict, st.Withstands)
		}
	}
	agree(vault.OutcomeDone)
	if _, err := n.Break(t.Context(), testnet.Kill, "operator="+first.Name); err != nil {
		t.Fatal(err)
	}
	agree(vault.OutcomeThin)
}
