//go:build slow

package vault_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast/snapshot/loss"
	"holdfast/vault/backuprun"
	"holdfast/vault/handover"
)

func TestASizeIsComparedWhereTheVaultLacksTheSnapshot(t *testing.T) {
	for name, c := range map[string]struct {
		before int64
		age    time.Duration
		alarms int
	}{"shrunk": {1 << 20, time.Hour, 1}, "similar": {20_000, time.Hour, 0}, "long ago": {1 << 20, 2 * loss.Old, 0}} {
		t.Run(name, func(t *testing.T) {
			s := newLossShop(t)
			s.check(os.WriteFile(filepath.Join(s.dir, "orders"), make([]byte, 10_000), 0o600))
			session := s.Synced()
			now := session.Replica.Options.Now()
			s.check(session.Close())
			last := handover.Backup{
				Original: strings.Repeat("a", 64), Paths: [][]byte{[]byte(s.dir)}, Size: loss.Tally{Items: 300, Bytes: c.before}, Time: now.Add(-c.age).UnixMilli(),
			}
			s.check(handover.Save(s.Home.VaultDir("shop"), []handover.Backup{last}, now))
			for run := range 2 {
				s.Backup(s.dir)
				session := s.Synced()
				losses, err := backuprun.Losses(t.Context(), session)
				s.check(err)
				s.check(session.Close())
				if len(losses) != c.alarms {
					t.Fatalf("after backup %d, the losses are %+v", run+1, losses)
				}
			}
		})
	}
}
