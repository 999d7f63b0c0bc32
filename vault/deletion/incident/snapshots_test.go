//go:build slow

package incident

import (
	"slices"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

func TestOldRoutineExpiryGivesWayFirst(t *testing.T) {
	found := map[ident.CID]ledger.Link{}
	request := func(names string) (r ledger.Request) {
		for _, name := range []byte(names) {
			l := ledger.Link{Entry: ident.Signed{Object: []byte{name}}, Cert: make([]byte, 9)}
			found[l.Entry.CID()], r.Targets = l, append(r.Targets, l.Entry.CID())
		}
		r.Kind = ledger.RequestExpiry
		return r
	}
	requests := []ledger.Request{request("a"), request("b"), request("ac"), request("x")}
	requests[0].Kind = ledger.RequestRelease
	delete(found, requests[3].Targets[0])
	for room, want := range map[int]string{9: "", 10: "a", 29: "ac", 99: "abc"} {
		var got []byte
		for _, l := range fitting(found, requests, room) {
			got = append(got, l.Entry.Object[0])
		}
		if slices.Sort(got); string(got) != want {
			t.Errorf("room for %d bytes: %q, want %q", room, got, want)
		}
	}
}
