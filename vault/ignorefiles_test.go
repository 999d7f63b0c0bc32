//go:build slow

package vault_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/ledger"
	"holdfast/snapshot/archiver"
	"holdfast/vault/backuprun"
	"holdfast/vault/devices"
	"holdfast/vault/news"
)

func (s settingsShop) ignoring(name string) backuprun.Backup {
	return backuprun.Backup{Paths: s.at("shop"), Archive: archiver.Options{IgnoreFile: name}}
}

// The loss is that of a deletion, also on a night when the owner's rules change or the notes are gone.
func TestAnIgnoreFileHidesNoSuddenLoss(t *testing.T) {
	for _, night := range []string{"usual", "first with the setting", "new pattern", "notes lost", "may only add"} {
		t.Run(night, func(t *testing.T) {
			shop := newLossShop(t)
			if night == "may only add" {
				shop.Merchant = shop.owner.Joined("till", devices.NewDevice{Rights: ledger.Append})
			}
			var changes []string
			for _, isDeleted := range []bool{true, false} {
				s := settingsShop{lossShop{shop.Merchant, shop.owner, t.TempDir()}, fmt.Sprint(isDeleted)}
				s.fill("shop/orders", "good", 40)
				s.fill("shop/rest", "good", 3)
				before, after := s.ignoring(".ig"), s.ignoring(".ig")
				switch night {
				case "first with the setting":
					before = s.ignoring("")
				case "new pattern":
					after.Archive.ExcludeIfPresent = []string{".skip"}
				}
				good := s.run(before).ID()
				s.check(os.WriteFile(s.at("shop/.ig")[0], []byte("orders/\n"), 0o600))
				if isDeleted {
					s.check(os.RemoveAll(s.at("shop/orders")[0]))
				}
				if night == "notes lost" {
					s.check(os.Remove(filepath.Join(s.Home.VaultDir("shop"), "censuses")))
				}
				got := s.run(after).Snapshot.Losses
				if len(got) != 1 || got[0].Before != good {
					t.Fatalf("deleted %v: %+v", isDeleted, got)
				}
				changes = append(changes, fmt.Sprint(got[0].Change.Before, got[0].Change.After, got[0].Change.Gone))
			}
			if changes[0] != changes[1] {
				t.Errorf("deleted and hidden: %q", changes)
			}
		})
	}
}

func TestEachChangeOfIgnoreFilesIsNewsOnce(t *testing.T) {
	s := settingsShop{newLossShop(t), "shop"}
	s.fill("shop/orders", "good", 20)
	file, told := s.at("shop/.ig")[0], 0
	for _, night := range [][2]string{
		{"# none", ""}, {"1", "is new"}, {"1", ""}, {"# why\r\n1\r\n", ""}, {"2", "has changed"}, {"1", "has changed"}, {"", "no longer applies"}, {"", ""},
	} {
		s.check(os.WriteFile(file, []byte(night[0]), 0o600))
		if night[0] == "" {
			s.check(os.Remove(file))
		}
		s.run(s.ignoring(".ig"))
		changes := news.IgnoreBookIn(s.Home.VaultDir("shop")).Changes()
		if night[1] != "" {
			told++
		}
		if len(changes) != told {
			t.Fatalf("%q: %v", night[0], changes)
		}
		if night[1] != "" && !strings.Contains(changes[told-1].String(), ".ig "+night[1]) {
			t.Errorf("%q: %v", night[0], changes[told-1])
		}
	}
}
