//go:build slow

package web

import (
	"encoding/json"
	"errors"
	"os"
	"strings"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/local"
	"holdfast/vault/oldvault"
	"holdfast/vault/replica"
	"holdfast/vault/status"
	"holdfast/web/overview"
)

func TestVaultWithoutAQuorumSaysThatBackupsHaveStopped(t *testing.T) {
	f := overview.Facts{
		Rights: ledger.Full, Verdict: status.VerdictMissing, Voters: replica.Voters{Members: 5, Quorum: 4, Able: 3},
		Next: status.Step{Kind: status.StepBringBack, Names: []string{"bakery", "books"}},
	}
	if c := stoppedConcern(&vaultState{}, f); c.Text.Key != "backups_stopped" || len(c.Buttons) != 1 {
		t.Errorf("a shop that has its machine reads %+v", c)
	}
	f.Rights = ledger.Read
	if c := stoppedConcern(&vaultState{}, f); c.Next.Key != "backups_stopped_recovered" {
		t.Errorf("a recovered machine reads %+v", c)
	}
}

func TestAVaultAtRiskSaysWhetherItTakesBackups(t *testing.T) {
	for _, isRefusing := range []bool{false, true} {
		f := onOwnDisks(healthy())
		f.facts.Verdict, f.facts.IsRefusing = status.VerdictMissing, isRefusing
		body := newMachine(t, []string{"shop"}, f).serve().until("vault/shop/", "at risk")
		if strings.Contains(body, "No new backup is possible now.") != isRefusing {
			t.Errorf("refusing %t:\n%s", isRefusing, body)
		}
	}
}

func TestSnapshotsLeadToTheNewVaultOfAnUnfinishedMove(t *testing.T) {
	m := newMachine(t, []string{"shop", "shop-new"}, healthy(), empty())
	h, move := m.cfg.Home, oldvault.Move{Stage: "copying", Name: "shop", NewName: "shop-new", Progress: oldvault.Progress{KitShown: true}}
	move.Old, move.New = ident.SumDagCBOR([]byte("old")), ident.SumDagCBOR([]byte("new"))
	for name, id := range map[string]ident.CID{move.Name: move.Old, move.NewName: move.New} {
		device, index, err := local.NewDeviceKeys()
		signed := device.Sign("test", id, []byte{0xa0})
		p := local.Profile{Name: name, Vault: id, Charter: signed, Grant: signed, Device: device, Index: index}
		if err := errors.Join(err, h.Reserve(name), h.Save(p)); err != nil {
			t.Fatal(err)
		}
	}
	note, err := json.Marshal(move)
	if err := errors.Join(err, os.Mkdir(oldvault.NoteDir(h), 0o700)); err != nil {
		t.Fatal(err)
	}
	m.write("moves/shop.json", string(note))
	m.serve()
	const warning = "Newer backups may be in"
	if body := m.until("vault/shop/snapshots", "nightly"); !strings.Contains(body, warning) || !strings.Contains(body, "shop-new/snapshots") {
		t.Errorf("the old vault's page does not lead to the new one:\n%s", body)
	}
	if strings.Contains(m.until("vault/shop-new/snapshots", "no snapshots"), warning) {
		t.Error("the new vault's page warns too")
	}
}
