//go:build slow

package release

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/node/book"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodetest"
	"holdfast/store"
)

var errKilled = errors.New("killed")

// mortalTrash stops before, or after, one of its moves, as a node that is killed.
type mortalTrash struct {
	store.Trash
	left  int  // moves until then
	after bool // the last one is done
}

func (m *mortalTrash) move(f func() error) error {
	if m.left < 0 || m.left == 0 && !m.after {
		m.left = -1
		return errKilled
	}
	m.left--
	if err := f(); err != nil {
		return err
	}
	if m.left < 0 {
		return errKilled
	}
	return nil
}

// moveEach lets the node be killed in the middle of a batch.
func (m *mortalTrash) moveEach(keys []store.Key, f func(store.Key) error) []error {
	b := store.NewBatch(keys)
	b.Step(func(_ int, k store.Key) error { return m.move(func() error { return f(k) }) })
	return b.Errs
}

func (m *mortalTrash) DiscardAll(ctx context.Context, keys []store.Key, why store.Reason) []error {
	return m.moveEach(keys, func(k store.Key) error { return m.Discard(ctx, k, why) })
}

func (m *mortalTrash) Recall(ctx context.Context, k store.Key) error {
	return m.move(func() error { return m.Trash.Recall(ctx, k) })
}

func (m *mortalTrash) EraseAll(ctx context.Context, keys []store.Key) []error {
	return m.moveEach(keys, func(k store.Key) error { return m.Erase(ctx, k) })
}

// afterKill makes the node that is started again on what a killed one has left: nothing
// that was only in memory. The book's changes that waited are lost, or were written.
func afterKill(b *nodetest.Bench, written bool) *nodetest.Bench {
	b.T.Helper()
	if written {
		must(b.T, b.Stores().Book.Flush())
	}
	dir := b.T.TempDir()
	must(b.T, os.CopyFS(filepath.Join(dir, nodeconfig.VolumeName), os.DirFS(b.Dir())))
	again := nodetest.NewBenchAt(b.T, dir, len(b.Vault.Members))
	again.Clock.Set(b.Clock.Now())
	must(b.T, again.Stores().Reconcile(b.T.Context()))
	return again
}

// Law: wherever a node is killed between two moves of a release, each shard is in one
// place, nothing is erased without a tombstone, and the node that is started again
// comes to the end that it would have come to.
func TestKilledBetweenMoves(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	for _, after := range []bool{false, true} {
		for _, written := range []bool{false, true} {
			for step := 0; ; step++ {
				if !killAt(t, step, after, written) {
					break
				}
			}
		}
	}
}

// killAt kills a node at a step of a release of two shards, and checks what the next
// one makes of it. It is false if there is no such step.
func killAt(t *testing.T, step int, after, written bool) (killed bool) {
	b := nodetest.NewBench(t, 4)
	var segments []ident.CID
	var keys []store.Key
	for i := range 2 {
		g, k := certifiedShard(b, uint64(i))
		segments, keys = append(segments, g.CID), append(keys, k)
	}
	must(t, b.Stores().Book.Flush())
	c := b.Quorum()
	r := release(c, segments...)
	f := follower(c)
	chain, err := f.Charters.Newest(t.Context(), b.Vault.ID())
	must(t, err)
	must(t, f.learn(t.Context(), chain))
	p := b.Stores()
	m := f.mover(p)
	m.trash = &mortalTrash{Trash: p.Shelf, left: step, after: after}
	stay := b.Vault.Charter.Terms().Trash
	err = m.discard(t.Context(), r)
	if err == nil {
		err = m.recall(t.Context(), r.Vault, []ident.CID{r.CID()})
	}
	if err == nil {
		err = m.discard(t.Context(), r)
	}
	if err == nil {
		b.Clock.Advance(stay)
		err = m.erase(t.Context(), r, stay)
	}
	if err != nil && !errors.Is(err, errKilled) {
		t.Fatal(err)
	}
	again := afterKill(b, written)
	for _, k := range keys {
		if at := where(again, k); at == "both" || at == "nowhere" || at == "erased" && !errors.Is(err, errKilled) && err != nil {
			t.Errorf("killed at %d, after %v: a shard is %s", step, after, at)
		}
		rec, known := again.Record(k)
		if at := where(again, k); known != (at != "erased") || rec.Trashed != (at == "trash") {
			t.Errorf("killed at %d, after %v: a shard is %s, in the book %+v", step, after, at, rec)
		}
	}
	next := again.Quorum()
	next.Serves, next.Voters = c.Serves, c.Voters
	follow := follower(next)
	look(next, follow)
	again.Clock.Advance(stay)
	look(next, follow)
	if n := erasedOf(again, keys); n != len(keys) {
		t.Errorf("killed at %d, after %v, book written %v: %d are erased in the end", step, after, written, n)
	}
	if u := again.Stores().Book.Used(r.Vault, again.Session().Peer); u != (book.Usage{}) {
		t.Errorf("killed at %d, after %v: %+v is still charged", step, after, u)
	}
	return errors.Is(err, errKilled)
}

// The volume goes away between asking and moving: nothing is done to what may be in
// its place.
func TestReleaseWithoutVolume(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	g, _ := certifiedShard(b, 1)
	c := b.Quorum()
	release(c, g.CID)
	c.During = func() { c.During = nil; b.Wipe() }
	f := follower(c)
	if _, err := f.look(t.Context(), b.Vault.ID()); !errors.Is(err, store.ErrPaused) {
		t.Error(err)
	}
	b.WantEmpty()
}

// A budget makes a release slow: each day erases its part, whatever is killed in
// between, and an undersized one a shard a day.
func TestBudgetIsKept(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	var segments []ident.CID
	var keys []store.Key
	for i := range 5 {
		g, k := certifiedShard(b, uint64(i))
		segments, keys = append(segments, g.CID), append(keys, k)
	}
	c := b.Quorum()
	release(c, segments...)
	f := follower(c)
	look(c, f)
	d, err := b.Stores().Shelf.Discarded(t.Context(), keys[0])
	must(t, err)
	f.Budget = 2*d.Bytes + d.Bytes/2
	b.Clock.Advance(b.Vault.Charter.Terms().Trash)
	for day, want := range []int{2, 4, 5} {
		for range 3 {
			look(c, f)
		}
		if n := erasedOf(b, keys); n != want {
			t.Errorf("day %d: %d are erased, not %d", day, n, want)
		}
		b.Clock.Advance(25 * time.Hour)
	}

	g, k := certifiedShard(b, 9)
	c.Serves = nil
	must(t, b.Stores().Book.SetCursor(b.Vault.ID(), b.Vault.Members[0].Operator.Public(), 1))
	for _, m := range b.Vault.Members {
		must(t, b.Stores().Book.SetCursor(b.Vault.ID(), m.Operator.Public(), 1))
	}
	release(c, g.CID)
	f.Budget = 1
	look(c, f)
	b.Clock.Advance(b.Vault.Charter.Terms().Trash)
	look(c, f)
	if where(b, k) != "erased" {
		t.Errorf("a budget of 1 byte: %s", where(b, k))
	}
}

func erasedOf(b *nodetest.Bench, keys []store.Key) (n int) {
	for _, k := range keys {
		if where(b, k) == "erased" {
			n++
		}
	}
	return n
}

// A release goes on with what is there while a disk is away, and with the rest when it
// is back.
func TestReleaseWhileDiskAway(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	path := b.AddDisk("two")
	s := b.Session()
	onMain, onTwo := b.Spread(s, "two")
	p := b.Stores()
	keys := []store.Key{onMain.Key(b.Vault.ID(), 0), onTwo.Key(b.Vault.ID(), 0)}
	for _, k := range keys {
		must(t, p.Book.MarkCertified(k.Vault, []ident.CID{k.Segment}))
	}
	segments := []ident.CID{onMain.CID, onTwo.CID}
	slices.SortFunc(segments, ident.CID.Compare)
	release := release(b.Quorum(), segments...)
	m := mover{trash: p.Shelf, book: p.Book, usage: p.Shelf.Usage, now: b.Clock.Now, meters: b.Meters, log: b.Log}
	must(t, os.Rename(path, path+".away"))
	must(t, b.Volume.Watch(t.Context()))
	must(t, m.discard(t.Context(), release))
	if _, err := p.Shelf.Discarded(t.Context(), keys[0]); err != nil {
		t.Error("what is there is not in the trash:", err)
	}
	if left, err := m.any(t.Context(), release); !left || err != nil && !errors.Is(err, store.ErrPaused) {
		t.Errorf("left %v, %v", left, err)
	}
	must(t, os.Rename(path+".away", path))
	must(t, b.Volume.Watch(t.Context()))
	must(t, m.discard(t.Context(), release))
	if _, err := p.Shelf.Discarded(t.Context(), keys[1]); err != nil {
		t.Error("what is back is not in the trash:", err)
	}
	must(t, m.erase(t.Context(), release, 0))
	if u, err := p.Shelf.Usage(t.Context()); err != nil || u.Used != 0 {
		t.Errorf("usage %+v, %v", u, err)
	}
}
