//go:build slow

package backuprun

import (
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger/ledgertest"
)

// A liar adds nothing to a holder that has missed a release, however many nodes it has.
func TestLiarConfirmsNoDroppedSegment(t *testing.T) {
	t.Parallel()
	const k, f = 2, 1
	operator := func(name string) ident.PublicKey { return ledgertest.Key(name).Public() }
	var said holdersSay
	said.add(operator("liar"), []bool{true})
	said.add(operator("liar"), []bool{true})
	said.add(operator("late"), []bool{true})
	said.add(operator("honest"), []bool{false})
	if said.confirms(k, f) {
		t.Error("one honest shard confirms the segment")
	}
	said.add(operator("another"), []bool{true})
	if !said.confirms(k, f) {
		t.Error("k honest shards do not confirm the segment")
	}
}
