//go:build slow

package policy_test

import (
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/dev/powercut"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/nodetest"
	"holdfast/node/policy"
)

func TestPowerCutKeepsTheFirstGrant(t *testing.T) {
	disk, path := powercut.New(t), filepath.Join(t.TempDir(), "grant")
	nodetest.Init(t, disk.Dir)
	disk.FlushAll()
	text, err := policy.SignGrantFile(ledgertest.Key("operator"), ledger.VaultGrant{Vault: nodetest.VaultA, Quota: 70, Issued: 1000})
	must(t, err)
	must(t, os.WriteFile(path, text, 0o600))
	_, err = policy.InstallGrant(disk.Dir, path)
	must(t, err)
	disk.WantFlushed(t, "installing a grant")
}
