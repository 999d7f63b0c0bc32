//go:build slow

package catalog

import (
	"slices"
	"strings"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/snapshot"
	"holdfast/vault/replica/history"
	"holdfast/vault/replica/replicatest"
)

// A stolen device names very deep paths. Work for each folder above them would take hours,
// and keep every other machine's snapshots from being chosen.
func TestDeepPathsBlockNothing(t *testing.T) {
	deep := "/srv" + strings.Repeat("/a", 1<<17)
	of := func(device string, height int64, partial bool, paths ...string) Snapshot {
		s := Snapshot{Open: true, Info: snapshot.Snapshot{Host: device, Partial: partial, Omitted: &snapshot.Omitted{}}}
		s.Link.Entry.Lane, s.Link.Entry.Height = ledgertest.Key(device).Public(), height
		for _, p := range paths {
			s.Info.Paths = append(s.Info.Paths, []byte(p))
		}
		return s
	}
	all := []Snapshot{of("web", 1, false, "/srv"), of("thief", 1, false, deep+"/b"), of("thief", 2, false, deep+"/B"), of("thief", 3, true, deep)}
	h := HostsOf(all)
	if folders := slices.Compact(slices.Sorted(slices.Values(h.folders))); len(folders) != 3 || !slices.Contains(folders, "web") || len(h.Unfinished) != 1 {
		t.Errorf("folders %q, %d unfinished", folders, len(h.Unfinished))
	}
	if got := holding(all[:2], "/srv/a"); len(got) != 2 {
		t.Errorf("%d snapshots may hold the path", len(got))
	}
}

// A snapshot that is named is found without a look at others, of which a stolen device can add more than
// fit into memory. This replica has no network to fetch them from.
func TestNamedSnapshotOpensNoOther(t *testing.T) {
	rep := replicatest.New(t, ledgertest.NewVault("named", 1))
	of := func(device string) history.Link {
		return history.Link{CID: ident.SumDagCBOR([]byte(device)), Entry: ledger.Entry{Kind: ledger.KindSnapshot, Lane: ledgertest.Key(device).Public(), Height: 1}}
	}
	wanted := of("web")
	wanted.Time = ledgertest.Start()
	rep.History.Add(wanted)
	rep.History.Add(of("thief"))
	got, err := New(rep, nil).Resolve(t.Context(), strings.ToUpper(wanted.CID.Hex()[:8]), Filter{})
	if err != nil || got.Link.CID != wanted.CID {
		t.Errorf("%.8s, %v", got.ID(), err)
	}
}
