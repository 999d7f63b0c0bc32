//go:build slow

package drill

import (
	"slices"
	"testing"

	"holdfast/vault/catalog"
)

func TestOnlyAContinuedSourceIsAFormerOne(t *testing.T) {
	of := func(device, host string) (s catalog.Snapshot) {
		s.Device, s.Info.Host = device, host
		return s
	}
	snaps := []catalog.Snapshot{
		of("revoked", "till"), of("revoked", "office"), of("revoked", "office"), of("valid", "till"),
		of("revoked", "till"), of("valid", "till"), of("revoked", "till"),
	}
	if got := formerAmong(snaps, func(s catalog.Snapshot) bool { return s.Device == "revoked" }); !slices.Equal(got, []int{0, 4}) {
		t.Errorf("the former sources are %v", got)
	}
}
