//go:build slow

package vault_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/ledger"
	"holdfast/node/nodeconfig"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/charters"
	"holdfast/vault/clienttest"
	"holdfast/vault/holders"
	"holdfast/vault/local"
	"holdfast/vault/segments"
	"holdfast/vault/status"
)

// A backup that builds on earlier segments has no better margin than these have now, although its new
// segments all find holders.
func TestMarginOfReusedSegments(t *testing.T) {
	effort.Slow(t)
	n := clienttest.NewNetwork(t, 7, 7)
	m := clienttest.EmptyMachine(t, n)
	_, _, err := vault.Create(t.Context(), m.Home, vault.CreateOptions{
		Name: "shop", Bootstrap: n.Bootstrap(), Code: mustCode(t, "2/5"), Rights: ledger.Full, Device: "x", Options: m.Options(),
		KeepKit: func(local.Kit) error { return nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	tree := makeTree(t, 8)
	m.Backup(tree)
	if r := m.Backup(tree); r.Outcome() != backuprun.OutcomeDone || r.Durability.MinShards != 5 {
		t.Fatalf("all holders are up: %s, %+v", r.Outcome(), r.Durability)
	}
	s := m.Open()
	if _, err := s.Replica.Sync(t.Context()); err != nil {
		t.Fatal(err)
	}
	first, err := segments.OfLane(t.Context(), s.Replica, s.Replica.Device(), 1)
	if err != nil {
		t.Fatal(err)
	}
	for _, node := range first.Segments[0].Nodes[:2] {
		if _, err := n.Break(t.Context(), testnet.Kill, "operator="+holders.NodeName(s.Replica, node)); err != nil {
			t.Fatal(err)
		}
	}
	s.Close()
	if r := m.Backup(tree); r.Outcome() != backuprun.OutcomeThin || r.Durability.MinShards != 3 {
		t.Errorf("2 of 5 holders are gone, and 2 operators must be able to fail: %s, %+v", r.Outcome(), r.Durability)
	}
}

// A holder that has failed the members' audits may still list every shard. No margin rests on that.
func TestFailedHoldersGiveNoMargin(t *testing.T) {
	race.Skip(t, race.Sequential)
	m := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4))
	tree := makeTree(t, 9)
	m.Backup(tree)
	s := m.Open()
	if _, err := s.Begin(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.Holders.Weights.Nodes = nil
	for _, member := range s.Replica.Charter().Members[:2] {
		s.Holders.Weights.Nodes = append(s.Holders.Weights.Nodes, holders.NodeWeight{Node: member.Node, Lost: true, Failed: true})
	}
	r, err := backuprun.Run(t.Context(), s, backuprun.Backup{Paths: []string{tree}, Program: "test"})
	if err != nil || r.Outcome() != backuprun.OutcomeThin {
		t.Errorf("2 of 4 holders have failed: %s, %+v, %v", r.Outcome(), r.Durability, err)
	}
}

// Four operators have two shards each of what was stored before four more joined. One of them is then a
// greater loss than for new data, and the backup must say what a status says.
func TestMarginAfterOperatorsHaveJoined(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	n := clienttest.NewNetwork(t, 8, 8)
	all, m := operatorsOf(t, n), clienttest.EmptyMachine(t, n)
	_, _, err := vault.Create(t.Context(), m.Home, vault.CreateOptions{
		Name: "shop", Bootstrap: n.Bootstrap(), Code: mustCode(t, "4/8"), Operators: all[:4], Rights: ledger.Full, Device: "x", Options: m.Options(),
		KeepKit: func(k local.Kit) error { m.Kit = k; return nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	tree := makeTree(t, 10)
	m.Backup(tree)
	keys, appoint := appointing(t, m)
	first := mustChange(m, appoint).Members[0]
	out, err := tryChange(m, charters.Change{Add: all[4:]})
	if !errors.Is(err, charters.ErrWaits) {
		t.Fatal(err)
	}
	approveChange(m, out.Request, keys[0])
	approveChange(m, out.Request, keys[1])
	mustChange(m, charters.Change{Request: out.Request})
	agree := func(want backuprun.Outcome) {
		t.Helper()
		r, s := m.Backup(tree), m.Open()
		defer s.Close()
		standing, err := s.Replica.Sync(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		st, err := s.Inspector.Status(t.Context(), status.StatusSamples)
		if err != nil {
			t.Fatal(err)
		}
		if verdict := st.Findings(standing).Verdict(); r.Outcome() != want || verdict.Safe() == want.Alarms() {
			t.Errorf("%s, want %s: %+v; the status is %s, and %d more operators may fail", r.Outcome(), want, r.Durability, verdict, st.Withstands)
		}
	}
	agree(backuprun.OutcomeDone)
	if _, err := n.Break(t.Context(), testnet.Kill, "operator="+first.Name); err != nil {
		t.Fatal(err)
	}
	agree(backuprun.OutcomeThin)
}

// Three of four holders lose their shards and go on serving. They admit the loss, so no audit fails, and
// nothing can be repaired. The files are still here, and the next backup must not build on what is gone.
func TestBackupAfterAdmittedLosses(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	n := newNetworkOf(t, 4, func(_ string, c *nodeconfig.Config) {
		c.AuditEvery, c.InventoryEvery = nodeconfig.Duration(time.Second), nodeconfig.Duration(time.Second)
	})
	m, tree := createCoded(t, n, mustCode(t, "2/4")), makeTree(t, 11)
	m.Backup(tree)
	m.Restore("latest", tree) // its folders are now in the cache, so reading them shows no loss
	clienttest.RemoveShards(t, n, n.Names()[:3])
	st := statusUntil(m, func(st status.Status) bool {
		judged := !slices.ContainsFunc(st.Holders, func(h status.HolderStatus) bool { return h.State == "" })
		return judged && st.Members == 4 && 4*st.Repairing == 3*st.Report.Shards
	})
	if slices.ContainsFunc(st.Holders, func(h status.HolderStatus) bool { return h.State != ledger.HolderOK }) {
		t.Fatalf("a holder was given up: %+v", st.Holders)
	}
	s := m.Open()
	cache := s.Replica.Home.CacheDir(s.Replica.Vault())
	s.Close()
	if err := os.Remove(filepath.Join(cache, "weights")); err != nil { // as after an hour
		t.Fatal(err)
	}
	if r := m.Backup(tree); r.Outcome().Alarms() {
		t.Errorf("%s, %+v", r.Outcome(), r.Durability)
	}
	m.Restore("latest", tree)
}

// Holders that lack some shard are asked only where the margin depends on them, and then count by their answers.
func TestMarginWithLackingHolders(t *testing.T) {
	race.Skip(t, race.Sequential)
	m, tree := createCoded(t, clienttest.NewNetwork(t, 4, 4), mustCode(t, "2/4")), makeTree(t, 12)
	m.Backup(tree)
	for lacking, want := range []int{4, 3, 4, 4} {
		s := m.Open()
		if _, err := s.Begin(t.Context()); err != nil {
			t.Fatal(err)
		}
		s.Holders.Weights.Nodes = nil
		for _, member := range s.Replica.Charter().Members[:lacking] {
			s.Holders.Weights.Nodes = append(s.Holders.Weights.Nodes, holders.NodeWeight{Node: member.Node, Weight: ledger.FullWeight, Lacks: true})
		}
		r, err := backuprun.Run(t.Context(), s, backuprun.Backup{Paths: []string{tree}, Program: "test"})
		if err != nil || r.Outcome() != backuprun.OutcomeDone || r.Durability.MinShards != want || r.Segments > 1 {
			t.Errorf("%d lack other shards: %s, %d new segments, %+v, %v", lacking, r.Outcome(), r.Segments, r.Durability, err)
		}
		s.Close()
	}
}

// A node whose disk is gone still greets. Members wait a grace for it, and report nothing missing meanwhile.
func TestMarginWithPausedHolders(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	n := clienttest.NewNetwork(t, 7, 7)
	m, tree := createCoded(t, n, mustCode(t, "2/5")), makeTree(t, 13)
	m.Backup(tree)
	s := m.Open()
	if _, err := s.Replica.Sync(t.Context()); err != nil {
		t.Fatal(err)
	}
	first, err := segments.OfLane(t.Context(), s.Replica, s.Replica.Device(), 1)
	if err != nil {
		t.Fatal(err)
	}
	for _, node := range first.Segments[0].Nodes[:2] {
		if _, err := n.Break(t.Context(), testnet.Wipe, "operator="+holders.NodeName(s.Replica, node)); err != nil {
			t.Fatal(err)
		}
	}
	s.Close()
	if r := m.Backup(tree); r.Outcome() != backuprun.OutcomeThin || r.Durability.MinShards != 3 {
		t.Errorf("2 of 5 holders have no disk, and 2 operators must be able to fail: %s, %+v", r.Outcome(), r.Durability)
	}
}

// Members take hours to find a loss. A backup in between must not build on it.
func TestBackupBeforeMembersFindALoss(t *testing.T) {
	race.Skip(t, race.Sequential)
	n := clienttest.NewNetwork(t, 4, 4)
	m, tree := createCoded(t, n, mustCode(t, "2/4")), makeTree(t, 14)
	m.Backup(tree)
	m.Restore("latest", tree) // its folders are now in the cache, so reading them shows no loss
	clienttest.RemoveShards(t, n, n.Names()[:3])
	if r := m.Backup(tree); r.Outcome().Alarms() {
		t.Errorf("%s, %+v", r.Outcome(), r.Durability)
	}
	m.Restore("latest", tree)
}

// What is left can still be read, so only the backup's own questions show the loss.
func TestBackupCountsNoShardsThatHoldersDeny(t *testing.T) {
	race.Skip(t, race.Sequential)
	n := clienttest.NewNetwork(t, 4, 4)
	m, tree := createCoded(t, n, mustCode(t, "2/4")), makeTree(t, 15)
	m.Backup(tree)
	clienttest.RemoveShards(t, n, n.Names()[:2])
	if r := m.Backup(tree); r.Outcome() != backuprun.OutcomeThin || r.Durability.MinShards != 2 {
		t.Errorf("%s, %+v", r.Outcome(), r.Durability)
	}
}
