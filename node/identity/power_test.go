//go:build slow

package identity

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"holdfast/internal/dev/powercut"
	"holdfast/ledger/ledgertest"
	"holdfast/node/nodeconfig"
)

func TestANewVoteKeyForLostLedgersSurvivesAPowerCut(t *testing.T) {
	disk := powercut.New(t)
	testInit(t, disk.Dir)
	if err := os.WriteFile(filepath.Join(disk.Dir, nodeconfig.VolumeName, nodeconfig.LedgerMark), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	disk.FlushAll()
	if _, err := Renew(disk.Dir, ledgertest.Key("operator"), "example", ledgertest.Start); err != nil {
		t.Fatal(err)
	}
	disk.WantFlushed(t, "the renewal")
}

func TestARebuiltNodeSurvivesAPowerCut(t *testing.T) {
	saved, _ := savedNode(t)
	disk := powercut.New(t)
	mustRebuild(t, filepath.Join(disk.Dir, "node"), saved)
	written, removed := disk.Unflushed()
	written = slices.DeleteFunc(written, func(name string) bool { return name == "node/run/lock" }) // it means nothing after a restart
	if len(written)+len(removed) > 0 {
		t.Errorf("a power cut would lose %q, and bring back %q", written, removed)
	}
}

func TestSavedKeysSurviveAPowerCut(t *testing.T) {
	saved, _ := savedNode(t)
	disk := powercut.New(t)
	folder := filepath.Join(disk.Dir, "new")
	need(t, os.Mkdir(folder, 0o700))
	need(t, WriteSaved(filepath.Join(folder, "node.keys"), saved))
	disk.WantFlushed(t, "saving the keys")
}
