//go:build slow

package segments_test

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
	"holdfast/vault/replica/replicatest"
	"holdfast/vault/segments"
)

// oldVault is a replica with all bodies in its cache, beside what its lanes really hold.
type oldVault struct {
	t     *testing.T
	rep   *replica.Replica
	lanes []*ledgertest.Lane
	names map[ident.PublicKey][]ident.CID // of the segments, by number
	sent  []func()                        // each puts a body into the cache, as a member would send it
	sets  []ledger.Set                    // of all snapshots
}

func newOldVault(t *testing.T, lanes int) *oldVault {
	v := ledgertest.NewVault("old", 2)
	o := &oldVault{t: t, rep: replicatest.New(t, v), names: map[ident.PublicKey][]ident.CID{}}
	for i := range lanes {
		o.lanes = append(o.lanes, v.Lane(ledgertest.Key(string(rune('a'+i)))))
	}
	return o
}

// add appends a snapshot with new segments that also needs some earlier ones.
func (o *oldVault) add(lane *ledgertest.Lane, count int, delta bool, earlier ...int64) ident.CID {
	key, c := lane.Key.Public(), lane.Commit("snapshot", count)
	numbers := ledger.NewSpans(earlier...).Union(ledger.Spans{{First: lane.Count, Count: int64(count)}})
	set := ledger.Set{Lane: key}.With(key, ident.CID{}, numbers)
	if c.Refs = set.Full(); delta && lane.Height > 0 && lane.Set.Depth < ledger.MaxDeltas {
		c.Refs = set.Since(lane.Set)
	}
	step := lane.Finish(c)
	lane.Advance(step)
	l := history.Link{CID: step.Entry.CID(), Entry: step.Entry}
	o.rep.History.Add(l)
	o.sent = append(o.sent, func() { o.rep.History.CacheBody(l, step.Body) })
	o.sent[len(o.sent)-1]()
	o.names[key], o.sets = append(o.names[key], step.Segments()...), append(o.sets, lane.Set)
	return l.CID
}

// needed returns the segments of the snapshots that are not deleted.
func (o *oldVault) needed() map[ident.CID]bool {
	out := map[ident.CID]bool{}
	for _, set := range o.sets {
		for number, name := range o.names[set.Lane] {
			if set.Contains(set.Lane, int64(number)) && !o.rep.Releases.IsForgotten(set.Entry) {
				out[name] = true
			}
		}
	}
	return out
}

// release deletes the snapshots that are not to be kept, and releases those of the free segments that are to go.
func (o *oldVault) release(keep func(i int) bool, goes func() bool) {
	clear(o.rep.Releases.Forgotten)
	clear(o.rep.Releases.Segments)
	for i, set := range o.sets {
		if !keep(i) {
			o.rep.Releases.Forgotten[set.Entry] = nil
		}
	}
	needed := o.needed()
	for _, lane := range o.lanes {
		for _, name := range o.names[lane.Key.Public()] {
			if !needed[name] && goes() {
				o.rep.Releases.Segments[name] = true
			}
		}
	}
}

// reopen takes the history through its file.
func (o *oldVault) reopen() {
	device, h := o.lanes[0].Key, o.rep.History
	h.Shed(o.rep.Releases.IsForgotten, o.rep.Releases.Segments)
	err := h.Save(device, o.rep.Chain())
	if err == nil {
		o.rep.History, err = history.Load(h.Dir, device, o.rep.Chain())
	}
	if err != nil {
		o.t.Fatal(err)
	}
}

func (o *oldVault) checkNeeded() {
	o.t.Helper()
	missing := o.needed()
	for key, names := range o.names {
		links, err := segments.Needed(o.t.Context(), o.rep, key, o.rep.History.Height(key))
		if err != nil {
			o.t.Fatal(err)
		}
		n, err := segments.Of(o.rep, links)
		for _, seg := range n.Segments {
			if delete(missing, seg.CID); names[seg.Number] != seg.CID {
				o.t.Fatalf("a segment of entry %s is not number %d", seg.Entry, seg.Number)
			}
		}
		if count := o.rep.History.Segments(key, o.rep.History.Height(key)); err != nil || count != int64(len(names)) {
			o.t.Fatalf("the lane has %d segments, not %d: %v", len(names), count, err)
		}
	}
	if len(missing) > 0 {
		o.t.Fatalf("%d needed segments are missing", len(missing))
	}
}

func (o *oldVault) checkCustody() {
	o.t.Helper()
	m, err := segments.Custody(o.t.Context(), o.rep)
	if err != nil {
		o.t.Fatal(err)
	}
	for _, name := range slices.Concat(slices.Collect(maps.Values(o.names))...) {
		if _, held := m.Find(name); held == o.rep.Releases.Segments[name] {
			o.t.Fatalf("segment %s: held is %v, and so is released", name, held)
		}
	}
}

// Whatever is deleted, left over and brought back, no held segment is missed or misnumbered.
func TestUnreadBodiesHideNothing(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	for seed := range uint64(12) {
		random, o := rand.New(rand.NewPCG(seed, 1)), newOldVault(t, 2)
		for range 60 {
			lane := o.lanes[random.IntN(2)]
			var earlier []int64
			for range min(lane.Count, random.Int64N(3)) {
				earlier = append(earlier, random.Int64N(lane.Count))
			}
			o.add(lane, 1+random.IntN(1+random.IntN(8)), random.IntN(2) == 0, earlier...)
		}
		for round := range 4 {
			t.Logf("seed %d, round %d", seed, round)
			o.release(func(int) bool { return random.IntN(12) == 0 }, func() bool { return round%2 == 0 || random.IntN(50) > 0 })
			o.checkNeeded()
			o.checkCustody()
			o.reopen()
			for _, send := range o.sent {
				send()
			}
		}
	}
}

// Releases that name foreign segments spoil the count, and still hide nothing that a snapshot needs.
func TestNeededSegmentsDoNotRestOnTheCount(t *testing.T) {
	t.Parallel()
	o := newOldVault(t, 1)
	for range 20 {
		o.add(o.lanes[0], 2, false)
	}
	o.add(o.lanes[0], 2, false, 17)
	o.release(func(i int) bool { return i == 20 }, func() bool { return true })
	for i := range 100 {
		o.rep.Releases.Segments[ident.SumDagCBOR([]byte{byte(i)})] = true
	}
	o.checkCustody()
}

func TestFewBodiesAreRead(t *testing.T) {
	t.Parallel()
	const snapshots, kept = 400, 5
	o := newOldVault(t, 1)
	o.add(o.lanes[0], 300, false) // far larger than the others, which misleads the first guesses
	for i := 1; i < snapshots; i++ {
		if earlier := []int64{0, 299}; i < 200 {
			o.add(o.lanes[0], 2, false, earlier...)
		} else {
			o.add(o.lanes[0], 2, false, append(earlier, 500)...)
		}
	}
	o.release(func(i int) bool { return i >= snapshots-kept }, func() bool { return true })
	o.checkCustody()
	if read := len(o.rep.History.Introduced.Entries); read > kept+2+16 {
		t.Errorf("%d bodies were read for %d snapshots that need 2 more", read, kept)
	}
	o.reopen() // the bodies of what it sheds are gone now, and no member is there to send them
	o.checkCustody()
	if known := len(o.rep.History.Introduced.Entries); known != kept+2 {
		t.Errorf("the segments of %d entries are remembered, want %d", known, kept+2)
	}
}

// A lane whose snapshots are all deleted costs one body.
func TestDeletedLaneIsNotRead(t *testing.T) {
	t.Parallel()
	o := newOldVault(t, 1)
	o.add(o.lanes[0], 2, false)
	o.add(o.lanes[0], 2, false, 0, 1)
	o.add(o.lanes[0], 2, false, 0, 1, 2, 3)
	o.release(func(int) bool { return false }, func() bool { return true })
	o.checkCustody()
	if read := len(o.rep.History.Introduced.Entries); read != 1 {
		t.Errorf("%d bodies were read", read)
	}
}
