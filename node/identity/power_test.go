//go:build slow

package identity

import (
	"os"
	"path/filepath"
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
