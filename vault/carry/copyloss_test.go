//go:build slow

package carry_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/vault/backuprun"
	"holdfast/vault/carry"
	"holdfast/vault/clienttest"
)

func TestTheFirstBackupAfterAMoveIsComparedWithTheLastCopy(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	old, moved := clienttest.CreateVault(t, n), clienttest.CreateVault(t, n)
	fill := func(dir, content string) {
		for i := range 20 {
			must(t, os.WriteFile(filepath.Join(dir, fmt.Sprint(i)), fmt.Append(nil, content, i), 0o600))
		}
	}
	spared, hit := t.TempDir(), t.TempDir()
	fill(spared, "good")
	fill(hit, "good")
	old.Backup(spared)
	good := old.Backup(hit).ID()
	from, to := old.Synced(), moved.ReadyToCarry()
	runCopy(t, from, to, carry.Selection{})
	must(t, from.Close())
	must(t, to.Close())
	fill(hit, "encrypted")
	moved.Backup(spared)
	moved.Backup(hit)
	s := moved.Synced()
	defer s.Close()
	if losses, err := backuprun.Losses(t.Context(), s); err != nil || len(losses) != 1 || !losses[0].Kept || losses[0].Last.Original() != good {
		t.Errorf("losses: %+v, %v", losses, err)
	}
}
