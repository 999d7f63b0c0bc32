//go:build slow

package segments

import (
	"fmt"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/vault/replica/history"
	"holdfast/vault/replica/replicatest"
)

// The set on which a delta stands is found again from the bodies.
func TestNewestSet(t *testing.T) {
	v := ledgertest.NewVault("sets", 2)
	rep, lane := replicatest.New(t, v), v.Lane(ledgertest.Key("device"))
	device := lane.Key.Public()
	take := func(step ledgertest.Step) {
		lane.Advance(step)
		link := history.Link{CID: lane.Head, Entry: step.Entry}
		rep.History.Lanes[device] = append(rep.History.Lanes[device], link)
		rep.History.CacheBody(link, step.Body)
	}
	for i := range 3 {
		take(lane.Snapshot(fmt.Sprint(i), 2))
	}
	set, err := NewestSet(t.Context(), rep, device)
	if err != nil || set.Entry != lane.Head || set.Count() != 6 {
		t.Fatalf("%+v, %v", set, err)
	}
	for i := range 3 {
		commit := lane.Commit(fmt.Sprint("delta ", i), 2)
		commit.Refs = set.With(device, ident.CID{}, ledger.Spans{{First: lane.Count, Count: 2}}).Since(set)
		take(lane.Finish(commit))
		set, err = NewestSet(t.Context(), rep, device)
		if err != nil || set.Entry != lane.Head || set.Depth != i+1 || set.Count() != int64(8+2*i) {
			t.Fatalf("%+v, %v", set, err)
		}
	}
}
