package node

import (
	"math"
	"strings"
	"testing"

	"holdfast/internal/ident"
	"holdfast/node/policy"
	"holdfast/node/volume"
	"holdfast/placement/margin"
)

func TestAFullNodeNamesOnlyStepsThatWork(t *testing.T) {
	t.Parallel()
	const gb, larger, remove = 1_000_000_000, "the disk has free space, so raise the capacity: holdfast node volume resize main --size 200000MB", "to delete"
	vault := ident.SumRaw([]byte("cafe"))
	for name, c := range map[string]struct {
		diskFree         int64
		backupsStopAfter int
		isRemoved        bool
		first            string
		deletes          bool
	}{
		"the disk has free space": {500 * gb, 1, false, larger, true},
		"it reports no space":     {math.MaxInt64, 1, false, larger, true},
		"the offer fills it":      {14 * gb, 1, false, "add a disk", true},
		"there is no quorum":      {500 * gb, 0, false, larger, false},
		"the user was removed":    {500 * gb, 1, true, larger, false},
	} {
		s := Status{
			Capacity: 100 * gb, Free: 12 * gb, largest: policy.LargestUser{Label: "cafe", Bytes: 60 * gb, Vault: vault, Removed: c.isRemoved},
			Volumes: []volume.Status{{Name: "main", State: volume.StateServing, Capacity: 100 * gb, Used: 88 * gb, Free: 12 * gb, DiskFree: c.diskFree}},
			Vaults:  []VaultStatus{{Vault: vault.String(), Report: &margin.Report{Margin: margin.Margin{BackupsStopAfter: c.backupsStopAfter}}}},
		}
		if hint := ofKeptRoom(s)[0].Remedy.String(); !strings.HasPrefix(hint, c.first) || strings.Contains(hint, remove) != c.deletes {
			t.Errorf("%s: %s", name, hint)
		}
	}
}
