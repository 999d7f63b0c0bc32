package member_test

import (
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// A flipped bit in a shard's CID still parses: audits would take the holder's bytes for a lie.
func TestDamagedDescriptorIsNotHandedOut(t *testing.T) {
	w := newWorld(t, 2)
	s, lane := w.stores[0], w.vault.Lane(ledgertest.Key("laptop"))
	wantErr(t, s.Adopt(w.id(), ident.PublicKey{}, w.vault.Link(w.owner.Enrol(w.vault.Grant(lane.Key, ledger.Append)))), nil)
	step := lane.Snapshot("one", 1)
	wantErr(t, s.Adopt(w.id(), ident.PublicKey{}, w.vault.Link(step)), nil)
	segment := namesOf(step)[0]
	if must(s.Introduced(w.id(), segment)).Descriptor == nil {
		t.Fatal("an intact descriptor is left out")
	}
	member.DamageDescriptor(t, s, w.id(), segment)
	if in := must(s.Introduced(w.id(), segment)); in.State != ledger.SegmentCertified || in.Descriptor != nil {
		t.Errorf("state %d, descriptor %x", in.State, in.Descriptor)
	}
}
