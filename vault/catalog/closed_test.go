package catalog

import (
	"testing"

	"holdfast/ledger/ledgertest"
	"holdfast/seal"
	"holdfast/vault/replica/replicatest"
)

// The newest snapshot of one source cannot be opened, and the device has backed up another source since.
func TestClosedSourceIsNotPassedOver(t *testing.T) {
	var ids [2][]seal.Identity
	for i := range ids {
		id, err := seal.Entropy{}.Identity([]byte("salt"), uint64(i+1))
		if err != nil {
			t.Fatal(err)
		}
		ids[i] = []seal.Identity{id}
	}
	cat, web := New(replicatest.New(t, ledgertest.NewVault("closed", 1)), nil), ledgertest.Key("web")
	cat.Profile.Identities = ids[1]
	closed := addSnapshot(t, cat, web, "/db")
	cat.Profile.Identities = ids[0]
	addSnapshot(t, cat, web, "/etc")
	if h, err := cat.AllHosts(t.Context(), Filter{}); err != nil || len(h.Closed) != 1 || h.Closed[0].Link.CID != closed.CID {
		t.Errorf("%d sources are named as closed, %v", len(h.Closed), err)
	}

	addSnapshot(t, cat, web, "/db")
	cat.History.Lanes[web.Public()][2].Entry.Source = closed.Entry.Source
	if h, err := cat.AllHosts(t.Context(), Filter{}); err != nil || len(h.Closed) != 0 || len(h.Snapshots()) != 2 {
		t.Errorf("after its next backup %d sources are closed and %d open, %v", len(h.Closed), len(h.Snapshots()), err)
	}
}
