//go:build slow

package compact

import (
	"errors"
	"slices"
	"testing"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/vault/carry"
)

func cid(n int) ident.CID { return ident.SumDagCBOR([]byte{byte(n)}) }

func TestChoose(t *testing.T) {
	const unit = 10 << 10
	for name, c := range map[string]struct {
		live    [3]int64     // percent of two data segments and their metadata segment
		other   carry.Action // of a snapshot that keeps the first and the last
		fixed   int64
		retired map[ident.CID]bool
		want    []int64
	}{
		"full":                     {live: [3]int64{90, 60, 90}},
		"data keeps its metadata":  {live: [3]int64{10, 90, 1}, want: []int64{0}},
		"metadata follows data":    {live: [3]int64{10, 10, 1}, want: []int64{0, 1, 2}},
		"held":                     {live: [3]int64{10, 10, 1}, other: carry.Holds, want: []int64{1}},
		"unreadable":               {live: [3]int64{10, 10, 1}, other: carry.Unknown, want: []int64{1}},
		"asked for":                {live: [3]int64{10, 90, 1}, other: carry.Asked, want: []int64{0}},
		"costs more than it frees": {live: [3]int64{40, 90, 1}, fixed: 70},
		"begun earlier":            {live: [3]int64{90, 60, 1}, retired: map[ident.CID]bool{cid(1): true}, want: []int64{1}},
	} {
		u := &usage{code: erasure.Code{K: 2, N: 4}}
		for i, live := range c.live {
			u.segments = append(u.segments, &segment{CID: cid(i), Number: int64(i), Meta: i == 2, size: 100 * unit, held: 200 * unit, live: live * unit, chunks: 1})
		}
		u.metas, u.segments[2].fixed = map[ident.CID]*segment{{}: u.segments[2]}, c.fixed*unit
		refs := func(n ...int64) ledger.Set { return ledger.Set{}.With(u.lane, ident.CID{}, ledger.NewSpans(n...)) }
		got, _ := u.choose([]*Step{{refs: refs(0, 1, 2)}, {Action: c.other, refs: refs(0, 2)}}, 0.5, c.retired)
		if !slices.Equal(got, ledger.NewSpans(c.want...)) {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestFit(t *testing.T) {
	const unit = 1 << 20
	u := &usage{code: erasure.Code{K: 2, N: 4}}
	for i, live := range []int64{16, 1, 30, 4, 2} { // the last is the metadata segment of all
		u.segments = append(u.segments, &segment{CID: cid(i), Number: int64(i), Meta: i == 4, size: 100 * unit, held: 200 * unit, live: live * unit, chunks: 1})
	}
	u.segments[3].size, u.segments[3].held = 10*unit, 20*unit
	all := ledger.NewSpans(0, 1, 2, 3, 4)
	steps := []*Step{{refs: ledger.Set{}.With(u.lane, ident.CID{}, all)}}
	for room, want := range map[int64][]int64{0: nil, 1: nil, 2: {1}, 10: {1, 3}, 22: {0, 1}, 40: {0, 1, 3}, 70: {0, 1, 2, 3, 4}} {
		got := u.fit(steps, all, room*unit)
		if !slices.Equal(got, ledger.NewSpans(want...)) {
			t.Errorf("room for %d: %v", room, got)
		}
		if send := u.gain(steps, got).Send; len(want) > 0 && send > 2*room*unit {
			t.Errorf("room for %d: it sends %d bytes", room, send)
		}
	}
}

func TestOnlyASegmentThatASnapshotKeepsIsDeferred(t *testing.T) {
	const repacked, waiting, erased, unknown = 0, 1, 2, 3
	u := &usage{byID: map[ident.CID]*segment{}}
	for _, number := range []int{repacked, waiting, erased} {
		u.byID[cid(number)] = &segment{CID: cid(number), Number: int64(number)}
	}
	steps := []*Step{{refs: ledger.Set{}.With(u.lane, ident.CID{}, ledger.NewSpans(repacked, waiting))}}
	retired := map[ident.CID]bool{cid(repacked): true, cid(waiting): true, cid(erased): true, cid(unknown): true}
	if got := u.deferred(steps, ledger.NewSpans(repacked), retired); len(got) != 1 || !got[cid(waiting)] {
		t.Errorf("these may be used again: %v", got)
	}
}

func TestOnlyAnEqualSnapshotThatStaysReplaces(t *testing.T) {
	vetoed, foreign := cid(8), cid(9)
	for name, c := range map[string]struct {
		change func(old, made *Step)
		want   carry.Action
	}{
		"equal":                  {func(_, _ *Step) {}, carry.Replaced},
		"requested":              {func(old, _ *Step) { old.Request = cid(3) }, carry.Replaced},
		"vetoed":                 {func(old, _ *Step) { old.Snapshot.Link.CID = vetoed }, carry.Holds},
		"both requested":         {func(old, made *Step) { old.Request, made.Request = cid(3), cid(4) }, carry.Asked},
		"replacement requested":  {func(_, made *Step) { made.Request = cid(3) }, carry.Holds},
		"replacement unreadable": {func(_, made *Step) { made.Why = errors.New("lost") }, carry.Holds},
		"other files":            {func(_, made *Step) { made.Snapshot.Info.Root[0]++ }, carry.Holds},
		"by a stolen key":        {func(_, made *Step) { made.Snapshot.Link.CID = foreign }, carry.Holds},
		"by another device":      {func(_, made *Step) { made.Snapshot.Link.Entry.Lane[0]++ }, movable},
		"unfinished":             {func(_, made *Step) { made.Snapshot.Info.Carried.Unfinished = true }, movable},
		"unfinished backup":      {func(old, made *Step) { old.Snapshot.Info.Partial, made.Snapshot.Link.Entry.Lane[0] = true, 1 }, carry.Holds},
	} {
		old, made, origin := &Step{}, &Step{}, &snapshot.Carried{Why: snapshot.Compacted}
		old.Snapshot.Link.CID, made.Snapshot.Link.CID, made.Snapshot.Info.Carried = cid(1), cid(2), origin
		c.change(old, made)
		origin.From = old.Snapshot.ID()
		classify([]*Step{made, old}, map[ident.CID]ident.CID{vetoed: cid(3)}, func(id ident.CID) bool { return id == foreign })
		if old.Action != c.want {
			t.Errorf("%s: %q", name, old.Action)
		}
	}
}
