//go:build slow

package release

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/book"
	"holdfast/node/members"
	"holdfast/node/nodetest"
	"holdfast/store"
	"holdfast/store/storetest"
)

func newSweeper(b *nodetest.Bench, w members.Witnesses) *ProvisionalSweeper {
	newest := &members.Charters{Volume: b.Volume, Witnesses: w, Log: b.Log}
	return &ProvisionalSweeper{Volume: b.Volume, Charters: newest, Witnesses: w, Doubt: func() error { return nil }, Now: b.Clock.Now, Meters: b.Meters, Log: b.Log, Networks: members.NewScheduler(b.Volume, b.Log)}
}

// One row for each way in which members can answer. There are 4: f = 1, q = 3, and
// n-q+f+1 = 3 must know nothing.
func TestLettingGo(t *testing.T) {
	t.Parallel()
	long := book.Hold + time.Hour
	for name, c := range map[string]struct {
		says          []ledger.State
		edit          func(b *nodetest.Bench, says nodetest.Opinions, node ident.PublicKey, o nodetest.Opinion) // of the first
		wait          time.Duration
		gone, certain bool
	}{
		"all know nothing":           {says: []ledger.State{unknown, unknown, unknown, unknown}, gone: true},
		"enough know nothing":        {says: []ledger.State{unknown, unknown, unknown}, gone: true},
		"too few answer":             {says: []ledger.State{unknown, unknown}},
		"nobody answers":             {},
		"one holds a lock":           {says: []ledger.State{locked, unknown, unknown, unknown}},
		"the last one holds a lock":  {says: []ledger.State{unknown, unknown, unknown, locked}},
		"one has certified it":       {says: []ledger.State{certified, unknown, unknown, unknown}, certain: true},
		"the only one has certified": {says: []ledger.State{certified}, certain: true},
		"certified and locked":       {says: []ledger.State{locked, certified}, certain: true},
		"too early":                  {says: []ledger.State{unknown, unknown, unknown, unknown}, wait: book.Hold},
		"a member's clock is behind": {says: []ledger.State{unknown, unknown, unknown}, edit: func(b *nodetest.Bench, says nodetest.Opinions, node ident.PublicKey, o nodetest.Opinion) {
			o.Clock = o.Clock.Add(-2 * time.Hour)
			says[node] = o
		}},
		"one has another charter": {says: []ledger.State{unknown, unknown, unknown}, edit: func(b *nodetest.Bench, says nodetest.Opinions, node ident.PublicKey, o nodetest.Opinion) {
			o.Charter = ident.SumDagCBOR([]byte("next"))
			says[node] = o
		}},
		"one signs with another key": {says: []ledger.State{unknown, unknown, unknown}, edit: func(b *nodetest.Bench, says nodetest.Opinions, node ident.PublicKey, o nodetest.Opinion) {
			o.Vote = ledgertest.Key("x")
			says[node] = o
		}},
		"one repeats an old answer": {says: []ledger.State{unknown, unknown, unknown}, edit: func(b *nodetest.Bench, says nodetest.Opinions, node ident.PublicKey, o nodetest.Opinion) {
			o.Nonce = &[16]byte{1}
			says[node] = o
		}},
		"a false certificate's claim": {says: []ledger.State{certified, unknown, unknown, unknown}, gone: true, edit: func(b *nodetest.Bench, says nodetest.Opinions, node ident.PublicKey, o nodetest.Opinion) {
			o.Vote = ledgertest.Key("x")
			says[node] = o
		}},
	} {
		b := nodetest.NewBench(t, 4)
		s, g := b.Session(), nodetest.Segment(t, 10_000, 1)
		k := b.MustPut(s, g, 0)
		if _, err := nodetest.Receipt(t, b, s, nodetest.Nonce, nodetest.Ref(g, 0)); err != nil {
			t.Fatal(err)
		}
		if c.wait == 0 {
			c.wait = long
		}
		b.Clock.Advance(c.wait)
		w := &nodetest.FakeWitnesses{Vault: b.Vault, Says: b.Say(c.says...)}
		if c.edit != nil {
			first := b.Vault.Members[0].Node.Public()
			c.edit(b, w.Says, first, w.Says[first])
		}
		must(t, newSweeper(b, w).Sweep(t.Context()))
		r, known := b.Record(k)
		if b.Has(k) == c.gone || known == c.gone || r.Certified != c.certain {
			t.Errorf("%s: on the shelf %v, in the book %v, certified %v", name, b.Has(k), known, r.Certified)
		}
	}
}

// What is certified is never asked about again, and what was let go leaves the quota.
func TestSweepOfManyShards(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	s := b.Session()
	var keys []store.Key
	for i := range 5 {
		g := nodetest.Segment(t, 1000, uint64(i))
		for j := range 3 {
			keys = append(keys, b.MustPut(s, g, j))
		}
	}
	must(t, b.Stores().Book.MarkCertified(b.Vault.ID(), []ident.CID{keys[0].Segment}))
	b.Clock.Advance(book.Hold + time.Hour)
	fresh := b.MustPut(s, nodetest.Segment(t, 1000, 99), 0)
	w := &nodetest.FakeWitnesses{Vault: b.Vault, Says: b.Say(unknown, unknown, unknown, unknown)}
	must(t, newSweeper(b, w).Sweep(t.Context()))
	for i, k := range keys {
		if b.Has(k) != (i < 3) {
			t.Errorf("shard %d: %v", i, b.Has(k))
		}
	}
	if !b.Has(fresh) {
		t.Error("a shard whose time has not come is gone")
	}
	if u := b.Stores().Book.Used(b.Vault.ID(), s.Peer); u.Shards != 4 {
		t.Errorf("%+v", u)
	}
}

// A shard that is put again while the members are asked stays.
func TestPutWhileAsking(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	s, g := b.Session(), nodetest.Segment(t, 10_000, 1)
	k := b.MustPut(s, g, 0)
	b.Clock.Advance(book.Hold + time.Hour)
	w := &busyWitnesses{nodetest.FakeWitnesses{Vault: b.Vault, Says: b.Say(unknown, unknown, unknown, unknown)}, func() { b.MustPut(s, g, 0) }}
	must(t, newSweeper(b, w).Sweep(t.Context()))
	if !b.Has(k) {
		t.Error("gone")
	}
}

// A shard that is due, and on its way in once more, stays.
func TestSweepWhilePutting(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	s, g := b.Session(), nodetest.Segment(t, 10_000, 1)
	k := b.MustPut(s, g, 0)
	b.Clock.Advance(book.Hold + time.Hour)
	w := &nodetest.FakeWitnesses{Vault: b.Vault, Says: b.Say(unknown, unknown, unknown, unknown)}
	row, swept := bytes.NewReader(g.Rows[0]), false
	err := s.Put(t.Context(), nodetest.Nonce, 0, g.Descriptor, nodetest.ReaderFunc(func(p []byte) (int, error) {
		if !swept {
			swept = true
			must(t, newSweeper(b, w).Sweep(t.Context()))
			if !b.Has(k) {
				t.Error("let go")
			}
		}
		return row.Read(p)
	}))
	if err != nil || !swept || !b.Has(k) {
		t.Errorf("%v, swept %v, there %v", err, swept, b.Has(k))
	}
}

// busyWitnesses does something before one of them answers.
type busyWitnesses struct {
	nodetest.FakeWitnesses
	before func()
}

func (w *busyWitnesses) At(node ident.PublicKey) members.Witness {
	if node == w.Vault.Members[0].Node.Public() {
		return busyWitness{nodetest.FakeWitness{FakeWitnesses: &w.FakeWitnesses, Node: node}, w.before}
	}
	return w.FakeWitnesses.At(node)
}

type busyWitness struct {
	nodetest.FakeWitness
	before func()
}

func (w busyWitness) Segments(ctx context.Context, vault ident.CID, nonce [16]byte, segments []ident.CID) (ident.Signed, error) {
	w.before()
	return w.FakeWitness.Segments(ctx, vault, nonce, segments)
}

// Without a volume nothing is judged, and without a charter nothing is let go.
func TestSweepWithoutVolumeOrCharter(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	w := &nodetest.FakeWitnesses{Vault: b.Vault, Says: b.Say(unknown, unknown, unknown, unknown)}
	k := shardKey("no charter", 1, 0)
	must(t, b.Stores().Book.Arrived(k, nodetest.DeviceA, nodetest.Nonce, 1, nil))
	b.Clock.Advance(book.Hold + time.Hour)
	must(t, newSweeper(b, w).Sweep(t.Context()))
	if _, known := b.Record(k); !known {
		t.Error("a shard of a vault without a charter was let go")
	}
	b.Wipe()
	if err := newSweeper(b, w).Sweep(t.Context()); !errors.Is(err, store.ErrPaused) {
		t.Error(err)
	}
}

// In doubt nothing is let go: not by a holder that does not believe its clock, whoever
// tells it to, and not on the word of members that do not believe theirs.
func TestNothingLeavesInDoubt(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	s, g := b.Session(), nodetest.Segment(t, 10_000, 1)
	k := b.MustPut(s, g, 0)
	b.Clock.Advance(book.Hold + time.Hour)
	w := &nodetest.FakeWitnesses{Vault: b.Vault, Says: b.Say(unknown, unknown, unknown)}
	for node, o := range w.Says {
		o.Clock = time.UnixMilli(0)
		w.Says[node] = o
	}
	must(t, newSweeper(b, w).Sweep(t.Context()))
	if !b.Has(k) {
		t.Fatal("members in doubt have a shard let go")
	}

	w.Says = b.Say(unknown, unknown, unknown)
	in := func() error { return ledger.ErrClockDoubt }
	r := newSweeper(b, w)
	r.Doubt = in
	must(t, r.Sweep(t.Context()))
	if !b.Has(k) {
		t.Fatal("a holder in doubt lets go of a shard")
	}

	records := b.Stores().Book
	records.Doubt = in
	must(t, newSweeper(b, w).Sweep(t.Context()))
	must(t, records.MarkCertified(b.Vault.ID(), []ident.CID{k.Segment}))
	rec, _ := b.Record(k)
	none := func() error { t.Error("a shard is touched"); return nil }
	for name, leave := range map[string]func() (bool, error){
		"let go":      func() (bool, error) { return records.RemoveProvisional(k, none) },
		"surrendered": func() (bool, error) { return records.TrashMoved(book.HeldShard{Key: k, Record: rec}, none) },
		"erased":      func() (bool, error) { return records.Erase(k, none) },
		"discarded": func() (bool, error) {
			result := records.TrashReleased([]store.Key{k}, func([]store.Key) []error { return []error{none()} })[0]
			return result.Gone, result.Err
		},
	} {
		if gone, err := leave(); gone || !errors.Is(err, ledger.ErrClockDoubt) {
			t.Errorf("%s: %v, %v", name, gone, err)
		}
	}
	records.Doubt = func() error { return nil }
	if !b.Has(k) {
		t.Error("the shard is gone")
	}
}

func shardKey(vault string, segment, i int) store.Key {
	return store.Key{Vault: storetest.Vault(vault), Segment: ident.SumDagCBOR(fmt.Append(nil, "segment", segment)), Index: i}
}

// A steward's put is never provisional: members say that its segment is certified, so
// that it stays until it is moved or released.
func TestStewardsPutsAreKept(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	g := nodetest.Segment(t, 40_000, 1)
	must(t, nodetest.Put(t.Context(), b.StewardSession(certified, certified, certified, certified), later, g, 1))
	b.Clock.Advance(book.Hold + time.Hour)
	must(t, newSweeper(b, b.Shelf.Segments.Witnesses).Sweep(t.Context()))
	if !b.Has(g.Key(b.Vault.ID(), 1)) {
		t.Error("it is gone")
	}
}

// Of two members, one that lies while the other is down would have all other holders remove certified shards.
func TestOneOfTwoMembersRemovesNothing(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 2)
	k := b.MustPut(b.Session(), nodetest.Segment(t, 10_000, 1), 0)
	b.Clock.Advance(book.Hold + time.Hour)
	for _, says := range [][]ledger.State{{unknown}, {unknown, unknown}} {
		must(t, newSweeper(b, &nodetest.FakeWitnesses{Vault: b.Vault, Says: b.Say(says...)}).Sweep(t.Context()))
		if b.Has(k) != (len(says) == 1) {
			t.Errorf("%d of 2 members know nothing: on the shelf %v", len(says), b.Has(k))
		}
	}
}
