package node

import (
	"strings"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger/ledgertest"
	"holdfast/node/backupwatch"
	"holdfast/placement/margin"
)

func TestOneAlertNamesTheServerAndTheOwners(t *testing.T) {
	t.Parallel()
	dead, now := lostNode{node: ledgertest.Key("dead").Public(), name: "bakery", isDown: true}, ledgertest.Start()
	vault := func(id, owner string, backups int, level margin.Level, lost ...lostNode) VaultStatus {
		m := &vaultMargin{margin.Report{Margin: margin.Margin{BackupsStopAfter: backups, DataGoneAfter: 3}, Level: level, Mend: margin.Follow}, lost, owner, false}
		return VaultStatus{Vault: id, Report: &m.Report, losses: m}
	}
	alerts := func(at time.Time, vaults ...VaultStatus) []Alert {
		hosts := func([]ident.PublicKey) map[ident.PublicKey]string {
			return map[ident.PublicKey]string{dead.node: "10.0.0.3:4001"}
		}
		return ofMargins(Status{Vaults: vaults}, hosts, at)
	}
	whole, reduced, critical := vault("w", "Ida", 1, margin.Whole), vault("r", "Ben", 2, margin.Reduced, dead), vault("c", "Anna", 1, margin.Critical, dead)
	if got := alerts(now, whole, VaultStatus{Vault: "held"}); got != nil {
		t.Fatalf("without a lasting loss: %v", got)
	}
	got := alerts(now, whole, reduced, critical)
	if len(got) != 1 || got[0].Severity != Critical {
		t.Fatalf("%v", got)
	}
	for _, want := range []string{"vault c: backups stop after 1 more loss", "bakery at 10.0.0.3:4001", "owner, Anna, to run holdfast vault change --follow", "also tell Ben;"} {
		if text := got[0].Text + got[0].Remedy.String(); !strings.Contains(text, want) {
			t.Errorf("%q is not in %q", want, text)
		}
	}
	stopped := alerts(now, vault("s", "Ida", 0, margin.Critical, dead))[0].Remedy.String()
	if strings.Contains(stopped, "evict") || !strings.Contains(stopped, "node export") {
		t.Errorf("an owner who can make no backup can cancel no eviction, and the hint is %q", stopped)
	}
	first := alerts(now, reduced)[0]
	if first.Severity != Warning || first.occasion != alerts(now.Add(time.Minute), reduced)[0].occasion {
		t.Errorf("a reduced margin is no steady warning: %v", first)
	}
	if first.occasion == got[0].occasion || first.occasion == alerts(now.Add(remindOfMargin), reduced)[0].occasion {
		t.Error("a route hears neither of a worse margin, nor again after a month")
	}
}

func TestAVaultThatWasLeftRaisesAnAlertOnlyForItsData(t *testing.T) {
	const day = 24 * time.Hour
	now := time.Date(2027, 1, 10, 0, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		idle                         time.Duration
		goneAfter, stopAfter, alerts int
	}{
		"it was left":           {idle: 40 * day, goneAfter: 2},
		"both vaults are used":  {idle: 7 * day, goneAfter: 2, alerts: 1},
		"its data is in danger": {idle: 40 * day, goneAfter: 1, alerts: 1},
		"it still has a quorum": {idle: 400 * day, goneAfter: 2, stopAfter: 1, alerts: 1},
	} {
		losses := &vaultMargin{Report: margin.Report{Margin: margin.Margin{BackupsStopAfter: c.stopAfter, DataGoneAfter: c.goneAfter}, Level: margin.Critical, Mend: margin.Renew}}
		rows := []backupwatch.Vault{{ID: "new", LastBackup: now}, {ID: "old", LastBackup: now.Add(-c.idle), Older: true}}
		s := Status{
			Vaults:  []VaultStatus{{Vault: "old", Report: &losses.Report, losses: losses}},
			Backups: &backupwatch.Report{Participants: []backupwatch.Participant{{LastBackup: now, Vaults: rows}}},
		}
		if got := ofMargins(s, func([]ident.PublicKey) map[ident.PublicKey]string { return nil }, now); len(got) != c.alerts {
			t.Errorf("%s: %v", name, got)
		}
	}
}
