//go:build slow

package drill

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
	"holdfast/vault/drillbook"
	"holdfast/vault/local"
)

func TestSamePathInAnotherFolderEndsNoAlarm(t *testing.T) {
	s := newShop(t)
	db, web := s.tree, t.TempDir()
	for _, s.tree = range []string{db, web} {
		s.backup(t, map[string]string{"orders": "bread"})
	}
	verdict := errors.New("corrupt")
	p := Plan{Filter: catalog.Filter{Paths: []string{"."}}, Scratch: t.TempDir(), Command: func(context.Context, string) error { return verdict }}
	t.Chdir(db)
	s.run(t, p, ledger.DrillCommand)
	verdict = nil
	t.Chdir(web)
	if s.run(t, p, ledger.DrillPassed); len(s.reported(t).Alarms()) != 1 {
		t.Error("a drill of another source ended the alarm")
	}
	p.Filter.Paths = []string{db}
	if s.run(t, p, ledger.DrillPassed); len(s.reported(t).Alarms()) != 0 {
		t.Error("a drill of the same source left the alarm")
	}
}

func TestScheduleOfARelativePathCarriesOver(t *testing.T) {
	s := newShop(t)
	s.backup(t, map[string]string{"orders": "bread", "stock": "flour"})
	first, _ := s.run(t, Plan{}, ledger.DrillPassed)
	t.Chdir(s.tree)
	job := Plan{Filter: catalog.Filter{Paths: []string{"."}}, Sample: 1, Every: time.Hour}
	old, failed := job.kindAsTyped(s.Profile.Device), idOn(first.Snapshots[0].Maker(), snapshot.PathIn(s.tree)+"/orders")
	log, err := drillbook.Open(t.Context(), s.Home, s.Profile, s.Options)
	must(t, err)
	must(t, log.Begin(old, job.Every, time.Now()))
	must(t, log.End(ledger.Drill{Kind: old, Result: ledger.DrillData}, []drillbook.FileID{failed}))
	log.Close()
	if out, _ := s.run(t, job, ledger.DrillPassed); out.Files != 2 || len(s.reported(t).Alarms()) != 0 {
		t.Errorf("%d files, want the failed one and another; %+v", out.Files, s.reported(t))
	}
}

func TestSampleKilledAfterAFailureNeedsAllFiles(t *testing.T) {
	s := newShop(t)
	large := make([]byte, 1<<20)
	rand.NewChaCha8([32]byte{1}).Read(large)
	s.backup(t, map[string]string{"large": string(large)})
	for _, path := range s.largeShards(t) {
		must(t, os.Remove(path))
	}
	killed := local.Home{Dir: t.TempDir()}
	s.Sample, s.Progress = 1, func(*Progress) func() {
		return func() { // keeps the log as a kill would leave it
			logs := filepath.Join("drills", s.Profile.Vault.Hex())
			name := filepath.Join(logs, s.Profile.Device.Public().String()+".log")
			p, err := os.ReadFile(filepath.Join(s.Home.Dir, name))
			must(t, errors.Join(err, os.MkdirAll(filepath.Join(killed.Dir, logs), 0o700), os.WriteFile(filepath.Join(killed.Dir, name), p, 0o600)))
		}
	}
	if out, err := s.Run(t.Context()); out.Result != ledger.DrillData || len(s.reported(t).Alarms()) != 1 {
		t.Fatalf("%q: %v; %+v", out.Result, err, s.reported(t))
	}
	alarms := drillbook.LookHere(t.Context(), killed, s.Profile.Vault, time.Now()).Alarms()
	if !slices.ContainsFunc(alarms, func(e drillbook.Entry) bool { return e.Kind.Sample == 0 }) {
		t.Errorf("any sample would end these alarms: %+v", alarms)
	}
}
