//go:build slow

package scenario

import (
	"path/filepath"
	"strings"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/testnet"
	"holdfast/vault/vaulttest"
)

// The first disk has lost both heads of its packs, and the second one the first head.
func TestRescueReaderOpensPacks(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	r, dir, target := newRescuer(t), unpackVersionOne(t), t.TempDir()
	disks := volumes(filepath.Join(dir, "net"), 2, 4)
	for _, disk := range disks {
		removeAll(t, disk+"/ledger/member.db")
		vaulttest.PackLedgers(t, disk)
		flipBitAt(t, disk+"/ledger/*/pack/1", 20)
	}
	for _, path := range matching(t, disks[0]+"/ledger/*/pack/1") {
		flipBitAt(t, path, len(contentOf(t, path))-20)
	}
	out, said := r.run(t, 0, disks, "--phrase-file", filepath.Join(dir, "kit.txt"), "extract", "all", target)
	wantText(t, said, "3c82dca5c871 was forgotten", "both heads of the pack are damaged")
	if n := strings.Count(out, "\n"); n != 5 || strings.Contains(out, "no entry") {
		t.Errorf("%d snapshots, want 5 with their entries:\n%s", n, out)
	}
	_, err := testnet.Compare(t.Context(), filepath.Join(dir, "source"), filepath.Join(target, "252fa19d53b9", "srv/shop"))
	must(t, err)
}
