//go:build slow

package offline

import (
	"testing"

	"holdfast/internal/dev/effort"
)

func TestAllKeysReachBeyondTheSpareOnes(t *testing.T) {
	effort.Slow(t)
	var u unlocked
	want, err := u.entropy.Identity(u.salt[:], spareIdentities+1)
	if err != nil {
		t.Fatal(err)
	}
	if ids, err := identities(u, true); err != nil || len(ids) <= spareIdentities || ids[spareIdentities].Seed() != want.Seed() {
		t.Errorf("%d keys, %v", len(ids), err)
	}
}
