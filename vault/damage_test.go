//go:build slow

package vault_test

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/internal/dev/race"
	"holdfast/ledger"
	"holdfast/testnet"
	"holdfast/vault/backuprun"
	"holdfast/vault/clienttest"
	"holdfast/vault/holders"
)

// scrambleShards spoils the second half of each shard file of a node, which has no part of its header.
func scrambleShards(t *testing.T, n *testnet.Network, name string) {
	t.Helper()
	err := filepath.WalkDir(filepath.Join(n.NodeDir(name), "volume", "shards"), func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		shard, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		copy(shard[len(shard)/2:], bytes.Repeat([]byte{0xA5}, len(shard)))
		return os.WriteFile(path, shard, 0o600)
	})
	if err != nil {
		t.Fatal(err)
	}
}

// The holders list all their shards, and only a read shows the damage.
func TestBackupSendsAgainWhatItsSamplesFindDamaged(t *testing.T) {
	race.Skip(t, race.Sequential)
	for damaged, wantSent := range map[int]bool{2: false, 4: true} {
		n := clienttest.NewNetwork(t, 4, 4)
		m, tree := createCoded(t, n, mustCode(t, "2/4")), makeTree(t, 15)
		m.Backup(tree)
		for _, name := range n.Names()[:damaged] {
			scrambleShards(t, n, name)
		}
		s := m.Open()
		s.Replica.Options.Warn = func(text string) {
			if strings.Contains(text, "folders of an earlier backup") {
				t.Errorf("the samples have not shown the damage first: %s", text)
			}
		}
		if _, err := s.Begin(t.Context()); err != nil {
			t.Fatal(err)
		}
		s.Holders.Weights.Nodes = nil
		for _, member := range s.Replica.Charter().Members {
			s.Holders.Weights.Nodes = append(s.Holders.Weights.Nodes, holders.NodeWeight{Node: member.Node, Weight: ledger.FullWeight, Lacks: true})
		}
		r, err := backuprun.Run(t.Context(), s, backuprun.Backup{Paths: []string{tree}, Program: "test"})
		s.Close()
		if err != nil || (r.Snapshot.Stats.Added > 0) != wantSent {
			t.Errorf("%d damaged holders: %d bytes are sent again, %+v, %v", damaged, r.Snapshot.Stats.Added, r.Durability, err)
		}
		m.Restore("latest", tree)
	}
}

// No holder is known to lack anything, so no sample is read. The backup meets the damage in the earlier snapshot's folders.
func TestBackupSendsAgainTheFoldersThatItCannotRead(t *testing.T) {
	race.Skip(t, race.Sequential)
	n := clienttest.NewNetwork(t, 4, 4)
	m, tree := createCoded(t, n, mustCode(t, "2/4")), makeTree(t, 16)
	m.Backup(tree)
	s := m.Open()
	cache := s.Replica.Home.CacheDir(s.Replica.Vault())
	s.Close()
	if err := os.RemoveAll(filepath.Join(cache, "directories")); err != nil {
		t.Fatal(err)
	}
	for _, name := range n.Names() {
		scrambleShards(t, n, name)
	}
	m.Backup(tree)
	m.Restore("latest", tree)
}
