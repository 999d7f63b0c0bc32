//go:build slow

package vault_test

import (
	"context"
	"path/filepath"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/node/nodeconfig"
	"holdfast/testnet"
	"holdfast/vault/backuprun"
	"holdfast/vault/clienttest"
	"holdfast/vault/local"
	"holdfast/vault/object"
)

func TestBackupSendsOnce(t *testing.T) {
	effort.Slow(t)
	const size = 4 << 20
	n := clienttest.StartNetwork(t, testnet.Config{Nodes: 4, Node: func(_ string, c *nodeconfig.Config) { c.BuildShards = true }})
	m, tree := clienttest.CreateVault(t, n), t.TempDir()
	// backup stores a new file, and calls during once the first row is placed.
	backup := func(mode local.SendOnce, during func(die func())) (r backuprun.Result, sent int64, err error) {
		clienttest.WriteRandom(t, filepath.Join(tree, "file"), size)
		s := m.ReadyToCarry()
		defer s.Close()
		s.Replica.Options.SendOnce = mode
		ctx, die := context.WithCancel(t.Context())
		defer die()
		count, done := new(object.Counters), make(chan struct{})
		go func() {
			defer close(done)
			defer die()
			r, err = backuprun.Run(ctx, s, backuprun.Backup{Paths: []string{tree}, Force: true, Count: count})
		}()
		clienttest.Eventually(t, "a row is placed", func() bool { return count.Placed.Load() > 0 || ctx.Err() != nil })
		during(die)
		<-done
		return r, s.Replica.Host.Written(), err
	}
	calm := func(func()) {}
	clienttest.Eventually(t, "a complete backup with 1.1 bytes sent for each", func() bool { // a build may time out under load
		r, sent, err := backup(local.SendOnceAlways, calm)
		t.Logf("%d bytes sent for %d: %v", sent, size, err)
		return err == nil && r.Durability.Missing == 0 && sent < size*11/10
	})
	m.Restore("latest", tree)
	if _, sent, err := backup(local.SendOnceNever, calm); err != nil || sent < size*3/2 {
		t.Errorf("switched off: %d bytes sent for %d: %v", sent, size, err)
	}
	_, _, _ = backup(local.SendOnceAlways, func(die func()) { die() }) // it may have finished before
	r, _, err := backup(local.SendOnceAlways, func(func()) {
		if _, err := n.Break(t.Context(), testnet.Kill, n.Names()[3]); err != nil {
			t.Error(err)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	m.Restore(r.ID(), tree)
}
