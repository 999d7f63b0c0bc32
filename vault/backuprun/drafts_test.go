//go:build slow

package backuprun

import (
	"os"
	"testing"

	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/vault"
	"holdfast/vault/replica"
)

// The owner's entries and the device's snapshots each keep their draft. A lost one would let an
// honest writer sign a second entry for its place.
func TestEachLaneKeepsItsDraft(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	o := newOwnerMachine(t, 4)
	ctx, key, revoke := t.Context(), o.kit.Entropy.OwnerKey(), ledger.Entry{Kind: ledger.KindRevoke}
	revocation := func(name string) []byte {
		body, err := ledger.RevokeBody{Device: ledgertest.Key(name).Public()}.Encode()
		must(t, err)
		return body
	}
	wantHead := func(s *vault.Session, lane ident.PublicKey, signed ident.Signed) {
		t.Helper()
		if head, _ := s.Replica.History.Head(lane); head.CID != signed.CID() {
			t.Errorf("the draft of lane %s was not offered again", lane.Short())
		}
	}
	s := o.begin(t)
	snapshot, _ := o.prepareEntry(t, s, "one")
	_, err := s.Replica.Append(ctx, key, revoke, revocation("first"))
	must(t, err)
	owners, err := s.Replica.Sign(key, revoke, revocation("second"))
	must(t, err)
	s.Replica.Flush()
	if _, err := os.Stat(s.Replica.DraftPath(s.Replica.Device())); err != nil {
		t.Errorf("the snapshot's draft is gone: %v", err)
	}
	must(t, s.Replica.KeepDraft(replica.Draft{V: 1, Entry: owners, Body: revocation("second")}))
	s.Close()

	s = o.begin(t)
	wantHead(s, s.Replica.Device(), snapshot)
	must(t, s.Charters.BeginOwner(ctx, o.kit.Entropy))
	wantHead(s, key.Public(), owners)
}
