//go:build slow

package volume

import (
	"testing"

	"holdfast/internal/system/memory"
	"holdfast/ledger/member"
	"holdfast/store/diskshare"
)

// A large vault on a small machine goes on taking backups in its own store. Any other node keeps its limit.
func TestMemoryBindsNoLedgerOfAnOwnStore(t *testing.T) {
	limit := func(accounts *diskshare.Accounts) int64 {
		v := &Volume{Config: Config{Accounts: accounts}}
		return v.roomIn(t.TempDir()).forLedgers(member.Config{}).Memory
	}
	if got := limit(&diskshare.Accounts{}); got != 0 {
		t.Errorf("a seat's ledgers are bound by %d bytes of memory", got)
	}
	if found := memory.Current().Found; found > 0 && limit(nil) <= 0 {
		t.Errorf("the ledgers of a node with %d bytes of memory have no limit", found)
	}
}
