//go:build slow

package space

import (
	"slices"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

func TestWhyAnEntryStays(t *testing.T) {
	backup, buckets, retired := [16]byte{1}, [16]byte{2}, [16]byte{3}
	cases := []struct {
		entry
		want, withoutExpiry Reason
	}{
		{entry{source: backup}, Snapshots, Snapshots},
		{entry{source: buckets, commit: true}, Past, Past},
		{entry{source: buckets, commit: true}, Rotation, Past},
		{entry{source: buckets, commit: true, partial: true, held: true}, Holds, Holds},
		{entry{source: buckets, commit: true}, Rotation, Past},
		{entry{source: backup}, Rotation, Snapshots},
		{entry{source: backup, held: true}, Holds, Holds},
		{entry{source: retired}, Snapshots, Snapshots}, // it is the newest of its source
		{entry{source: retired, object: true, held: true}, Objects, Objects},
		{entry{source: backup, era: 1}, Snapshots, Snapshots},
		{entry{source: buckets, era: 1, commit: true}, Past, Past},
		{entry{source: buckets, era: 1, commit: true, present: true}, Buckets, Buckets},
	}
	var lane []entry
	for i, c := range cases {
		c.id = ident.SumRaw([]byte{byte(i)})
		lane = append(lane, c.entry)
	}
	with, without := reasonsOf(lane, 2), reasonsOf(lane, 0)
	for i, c := range cases {
		if id := lane[i].id; with[id] != c.want || without[id] != c.withoutExpiry {
			t.Errorf("entry %d stays for %s, and without automatic expiry for %s", i, with[id], without[id])
		}
	}
}

func TestASegmentCountsOnce(t *testing.T) {
	var lane ident.PublicKey
	n := needs{Buckets: {lane: ledger.NewSpans(0)}, Holds: {lane: ledger.NewSpans(0, 1)}, Past: {lane: ledger.NewSpans(0, 1, 2)}}
	parts := []Part{{Reason: Buckets}, {Reason: Holds}, {Reason: Past}, {Reason: Deleted}}
	for number := range int64(4) {
		n.count(parts, lane, number, 1<<number, 2<<number)
	}
	if want := []Part{{Buckets, 1, 2, 1}, {Holds, 2, 4, 3}, {Past, 4, 8, 7}, {Deleted, 8, 16, 8}}; !slices.Equal(parts, want) {
		t.Errorf("the parts are %v, want %v", parts, want)
	}
}
