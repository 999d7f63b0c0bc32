//go:build slow

package vault_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/nodeconfig"
	"holdfast/p2p/shardrpc"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/clienttest"
	"holdfast/vault/segments"
)

// New members vote before they have heard of earlier releases: for some seconds, or, as here, while they
// doubt their clocks. A device that has not heard of one either must not build on its segments.
func TestReleaseThatNewMembersLack(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	const size = 8 << 10
	n := clienttest.NewNetwork(t, 4, 4)
	all := operatorsOf(t, n)
	m := clienttest.CreateWith(t, n, func(c *vault.CreateOptions) { c.Operators = all[:2] })
	first, second, third, kept := t.TempDir(), t.TempDir(), t.TempDir(), t.TempDir()
	var gone []string
	for _, dir := range []string{first, second, third} {
		clienttest.WriteRandom(t, filepath.Join(dir, "file"), size)
		gone = append(gone, m.Backup(dir).ID())
	}
	clienttest.WriteRandom(t, filepath.Join(kept, "file"), size)
	m.Backup(kept)
	stale, staleToo := t.TempDir(), t.TempDir()
	if err := errors.Join(os.CopyFS(stale, os.DirFS(m.Home.Cache)), os.CopyFS(staleToo, os.DirFS(m.Home.Cache))); err != nil {
		t.Fatal(err)
	}
	s := m.Synced()
	m.Forget(s, m.Owner(), gone...)
	lane, err := segments.OfLane(t.Context(), s.Replica, s.Replica.Device(), 3)
	if err != nil {
		t.Fatal(err)
	}
	for _, seg := range lane.Segments {
		for i, node := range seg.Nodes {
			clienttest.Eventually(t, "the shard is in the trash", func() bool {
				has, err := s.Replica.Holder(node).Has(t.Context(), []shardrpc.Ref{{Segment: seg.CID, Index: i}})
				return err == nil && !has[0]
			})
		}
	}
	former := s.Replica.Charter()
	s.Close()

	for _, name := range n.Names() {
		if isMember(former, n.OperatorOf(name)) {
			continue
		}
		if err := errors.Join(doubtClock(n, name), n.Restart(t.Context(), name)); err != nil {
			t.Fatal(err)
		}
	}
	keys, appoint := appointing(t, m)
	mustChange(m, appoint)
	out, err := tryChange(m, charters.Change{Replace: map[ident.PublicKey]ident.PublicKey{all[0]: all[2], all[1]: all[3]}})
	if !errors.Is(err, charters.ErrWaits) {
		t.Fatal(err)
	}
	approveChange(m, out.Request, keys[0])
	approveChange(m, out.Request, keys[1])
	mustChange(m, charters.Change{Request: out.Request})

	// The holders are away during the first backup.
	m.Home.Cache = stale
	for _, holder := range former.Members {
		if _, err := n.Break(t.Context(), testnet.Kill, "operator="+holder.Name); err != nil {
			t.Fatal(err)
		}
	}
	m.Backup(first)
	for _, name := range n.Names() {
		if !isMember(former, n.OperatorOf(name)) {
			continue
		}
		// In doubt they leave the trash alone, as if it were erased.
		if err := doubtClock(n, name); err != nil {
			t.Fatal(err)
		}
		if _, err := n.Heal(t.Context(), name); err != nil {
			t.Fatal(err)
		}
	}
	m.Restore("latest", first)
	m.Backup(second)
	m.Restore("latest", second)
	if r := m.Backup(kept); r.Snapshot.Stats.Added >= size {
		t.Errorf("%d bytes added for what is still stored", r.Snapshot.Stats.Added)
	}

	// The cache has not kept what the holders said.
	m.Home.Cache = staleToo
	m.Backup(third)
	m.Restore("latest", third)
}

// doubtClock has a node doubt its clock from its next start.
func doubtClock(n *testnet.Network, name string) error {
	later := time.Now().Add(time.Hour).UTC().Format(time.RFC3339)
	return os.WriteFile(filepath.Join(n.NodeDir(name), "clock"), []byte(later), 0o600)
}

func isMember(ch ledger.Charter, operator string) bool {
	for _, m := range ch.Members {
		if m.Name == operator {
			return true
		}
	}
	return false
}

// A renewed member has forgotten the releases that it knew. With one that has missed a release and a liar
// it makes a quorum, and those two hold k shards on their word: that is too little to build on.
func TestRenewedMembersAreNotReliedOn(t *testing.T) {
	t.Parallel()
	const size = 8 << 10
	n := clienttest.StartNetwork(t, testnet.Config{Nodes: 4, Node: func(_ string, c *nodeconfig.Config) { c.RepairRate = 1 }})
	m := createOn(t, n, 0)
	dir := t.TempDir()
	clienttest.WriteRandom(t, filepath.Join(dir, "file"), size)
	m.Backup(dir)
	loseVotes(t, n, "node-1")
	mustChange(m, charters.Change{Renew: true})
	if _, err := n.Break(t.Context(), testnet.Kill, "node-2"); err != nil {
		t.Fatal(err)
	}
	if r := m.Backup(dir); r.Snapshot.Stats.Added < size {
		t.Errorf("%d bytes added: the file rests on the word of two holders", r.Snapshot.Stats.Added)
	}
}

// A rescue may have lost all honest members that knew of a release. It excuses the shards that were lost
// with them, and no other: a liar and a holder that has missed the release would be k.
func TestRescueExcusesOnlyTheLost(t *testing.T) {
	t.Parallel()
	const size = 8 << 10
	n := clienttest.StartNetwork(t, testnet.Config{Nodes: 5, Node: func(_ string, c *nodeconfig.Config) { c.RepairRate = 1 }})
	m := createOn(t, n, 0)
	dir := t.TempDir()
	clienttest.WriteRandom(t, filepath.Join(dir, "file"), size)
	m.Backup(dir)
	loseVotes(t, n, "node-1", "node-2")
	renew := charters.Change{Renew: true}
	if _, err := tryChange(m, renew); !errors.Is(err, charters.ErrWaits) {
		t.Fatal(err)
	}
	mustChange(m, renew)
	if _, err := n.Break(t.Context(), testnet.Kill, "node-3"); err != nil {
		t.Fatal(err)
	}
	if r := m.Backup(dir); r.Snapshot.Stats.Added < size {
		t.Errorf("%d bytes added: the file rests on the word of two holders", r.Snapshot.Stats.Added)
	}
}
