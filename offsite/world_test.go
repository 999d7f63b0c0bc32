//go:build slow

package offsite

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/offsite/destination"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/offsite/remote/remotetest"
	"holdfast/store"
	"holdfast/store/disk"
)

const (
	day       = destination.Day
	trashTime = 7 * day
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// world is a vault in memory, a bucket, and the files of the machine between them.
type world struct {
	t      testing.TB
	random *rand.Rand
	now    time.Time
	vault  ident.CID
	bucket *remotetest.Memory
	disk   remote.Store // stands before the bucket; may be nil

	shards    map[ident.CID][][]byte
	snapshots []*modelSnapshot
	releases  []*modelRelease
	entries   []layout.Object
	unread    map[ident.CID]error // segments that the vault cannot give
	away      bool                // the vault does not answer
	doubts    bool                // the members doubt their clocks
	hidden    int                 // the vault shows so many entries fewer, as after a setback

	record    destination.Record
	inventory []byte
	killed    atomic.Bool
}

type modelSnapshot struct {
	height   int
	source   sourceID
	made     time.Time
	segments []ident.CID
	held     time.Time
	deleted  bool
}

type modelRelease struct {
	release
	of     *modelSnapshot
	final  time.Time
	undone bool
}

func newWorld(t testing.TB, seed uint64, locked bool) *world {
	w := &world{
		t: t, random: rand.New(rand.NewPCG(seed, 1)), now: time.Date(2030, 1, 1, 3, 0, 0, 0, time.UTC),
		vault: ident.SumDagCBOR([]byte("vault")), shards: map[ident.CID][][]byte{}, unread: map[ident.CID]error{},
	}
	w.bucket = remotetest.NewMemory(func() time.Time { return w.now })
	w.bucket.NoLocks, w.record.Locked = !locked, locked
	return w
}

// shardFiles returns the data rows of a segment of random bytes.
func shardFiles(t testing.TB, vault ident.CID, random *rand.Rand, size int) (ident.CID, [][]byte) {
	code := erasure.Code{K: 2, N: 4}
	sealed := make([]byte, size)
	for i := range sealed {
		sealed[i] = byte(random.Uint32())
	}
	coder, err := erasure.NewCoder(code)
	must(t, err)
	row := code.RowSize(int64(size))
	rows, err := coder.Encode(code.Pad(sealed), [][]byte{make([]byte, row), make([]byte, row)})
	must(t, err)
	d, err := coder.Describe(rows, int64(size))
	must(t, err)
	files := make([][]byte, code.K)
	for i := range files {
		files[i], err = disk.EncodeShard(nil, store.Key{Vault: vault, Segment: d.CID(), Index: i}, d.Encode(), rows[i])
		must(t, err)
	}
	return d.CID(), files
}

func (w *world) addEntry() {
	w.entries = append(w.entries, layout.Object{Kind: layout.Entry, ID: ident.SumDagCBOR(fmt.Append(nil, "entry", len(w.entries)))})
}

// backup keeps most segments of the last snapshot, and adds one.
func (w *world) backup() *modelSnapshot {
	id, files := shardFiles(w.t, w.vault, w.random, 64)
	w.addEntry()
	s := &modelSnapshot{height: len(w.entries), made: w.now, segments: []ident.CID{id}}
	if live := w.live(); len(live) > 0 {
		for _, old := range live[len(live)-1].segments {
			if w.random.IntN(5) > 0 {
				s.segments = append(s.segments, old)
			}
		}
	}
	w.shards[id], w.snapshots = files, append(w.snapshots, s)
	return s
}

func (w *world) hold(s *modelSnapshot, d time.Duration) {
	s.held = later(s.held, w.now.Add(d))
	w.addEntry()
}

func (w *world) live() []*modelSnapshot {
	return slices.DeleteFunc(slices.Clone(w.snapshots), func(s *modelSnapshot) bool { return s.deleted || s.height > len(w.entries)-w.hidden })
}

// forget frees what neither a live snapshot nor one in the trash needs, and what earlier releases have left.
func (w *world) forget(s *modelSnapshot) *modelRelease {
	s.deleted = true
	taken := map[ident.CID]bool{}
	for id := range w.needed() {
		taken[id] = true
	}
	for _, r := range w.releases {
		for _, id := range r.of.segments {
			taken[id] = taken[id] || !r.undone && (w.now.Before(r.final) || slices.Contains(r.Segments, id))
		}
		for _, id := range r.Segments {
			taken[id] = taken[id] || !r.undone
		}
	}
	r := &modelRelease{release: release{ID: ident.SumDagCBOR(fmt.Append(nil, "release", len(w.releases)))}, of: s, final: w.now.Add(trashTime)}
	for _, old := range w.snapshots {
		if id := old.segments[0]; !taken[id] {
			r.Segments = append(r.Segments, id)
		}
	}
	w.releases = append(w.releases, r)
	return r
}

func (r *modelRelease) undo() { r.undone, r.of.deleted = true, false }

// needed returns the segments of the live snapshots, each with the end of its longest hold.
func (w *world) needed() map[ident.CID]time.Time {
	all := map[ident.CID]time.Time{}
	for _, s := range w.live() {
		for _, id := range s.segments {
			all[id] = later(all[id], s.held)
		}
	}
	return all
}

func (w *world) Plan(context.Context) (*plan, error) {
	if w.away {
		return nil, errors.New("no member answers")
	}
	p := &plan{At: w.now, Founding: []layout.Object{{Kind: layout.Charter, Number: 1}}, Lanes: [][]layout.Object{w.entries[:len(w.entries)-w.hidden]}}
	p.Demands = map[ident.CID]demand{}
	for _, s := range w.live() {
		p.Demands[w.entries[s.height-1].ID] = demand{Segments: s.segments}
	}
	for id, held := range w.needed() {
		p.Segments = append(p.Segments, segment{ID: id, Rows: 2, RowSize: 32, Held: held})
	}
	deletedBy := map[*modelSnapshot][]ident.CID{}
	for _, r := range w.releases {
		if !r.undone {
			deletedBy[r.of] = append(deletedBy[r.of], r.ID)
		}
	}
	for _, s := range w.snapshots {
		if s.height <= len(w.entries)-w.hidden {
			p.Snapshots = append(p.Snapshots, snapshot{
				Entry: w.entries[s.height-1].ID, Source: s.source, Height: int64(s.height), Deleted: s.deleted, DeletedBy: deletedBy[s],
			})
		}
	}
	for _, r := range w.releases {
		files := []layout.Object{{Kind: layout.Release, ID: r.ID}}
		if r.undone {
			files = append(files, layout.Object{Kind: layout.Undo, ID: r.ID})
		} else {
			p.Releases = append(p.Releases, r.release)
		}
		p.Deletions = append(p.Deletions, files)
	}
	return p, nil
}

func (w *world) Permanent(context.Context, []ident.CID) map[ident.CID]bool {
	all := map[ident.CID]bool{}
	for _, r := range w.releases {
		all[r.ID] = !w.doubts && !r.undone && !w.now.Before(r.final)
	}
	return all
}

func (w *world) SegmentsOf(_ context.Context, of snapshot) (all []segment, _ error) {
	for _, s := range w.snapshots {
		for _, id := range s.segments {
			if int64(s.height) == of.Height {
				all = append(all, segment{ID: id, Rows: 2})
			}
		}
	}
	return all, nil
}

func (w *world) Prepare(context.Context, []layout.Object) error { return nil }

func (w *world) Shards(_ context.Context, id ident.CID) ([][]byte, error) {
	return w.shards[id], w.unread[id]
}

func (w *world) File(_ context.Context, o layout.Object) ([]byte, error) { return w.content(o), nil }

func (w *world) Fits(o layout.Object, content []byte) bool { return bytes.Equal(content, w.content(o)) }

func (w *world) content(o layout.Object) []byte {
	switch {
	case o.IsParity():
		return segment{}.parityOf(w.shards[o.ID][o.Number])
	case o.Kind == layout.Shard:
		return w.shards[o.ID][o.Number]
	}
	return []byte(o.Original().Name(w.vault))
}

// run is a process of its own: it knows only what the last one has saved.
func (w *world) run(depth Depth) (Tally, error) {
	m := w.mirror()
	err := m.update(context.Background(), depth)
	return m.tally, err
}

func (w *world) mirror() *mirror {
	w.killed.Store(false)
	m := &mirror{
		store: cmp.Or[remote.Store](w.disk, w.bucket), source: w, now: func() time.Time { return w.now }, random: rand.New(rand.NewPCG(w.random.Uint64(), 2)),
		progress: new(Progress), inv: decodeInventory(w.inventory, w.vault), record: w.record,
	}
	m.persist = func(r destination.Record, inv *inventory) (err error) {
		if !w.killed.Load() {
			w.record = r
			w.inventory, err = inv.encode()
		}
		return err
	}
	return m
}

func (w *world) mustRun(depth Depth) Tally {
	w.t.Helper()
	tally, err := w.run(depth)
	must(w.t, err)
	return tally
}

// runKilled ends a run after so many requests. The last one takes effect, and its answer is lost.
func (w *world) runKilled(requests int) error {
	before := w.bucket.Before
	w.bucket.Before = func(r remotetest.Request, name string) error {
		if w.killed.Load() {
			return context.Canceled
		}
		if before != nil {
			return before(r, name)
		}
		return nil
	}
	w.bucket.After = func(remotetest.Request, string) error {
		if requests--; requests < 0 {
			w.killed.Store(true)
			return context.Canceled
		}
		return nil
	}
	defer func() { w.bucket.Before, w.bucket.After = before, nil }()
	_, err := w.run(Weekly)
	return err
}

func (w *world) versions(folder string) (all []remote.Version) {
	for v, err := range w.bucket.List(context.Background(), folder) {
		must(w.t, err)
		all = append(all, v)
	}
	return all
}

// intact returns the objects that have a version with the right bytes, each with the longest lock of one.
func (w *world) intact() map[layout.Object]time.Time {
	all := map[layout.Object]time.Time{}
	for _, v := range w.versions("") {
		_, o, _ := layout.Parse(v.Name)
		if content, err := remote.Read(context.Background(), w.bucket, v, v.Size); err == nil && bytes.Equal(content, w.content(o)) {
			until, err := w.bucket.LockedUntil(context.Background(), v)
			must(w.t, err)
			all[o] = later(all[o], until)
		}
	}
	return all
}

// promised returns what a run that ends now promises. It shares no code with the rule.
func (w *world) promised() map[layout.Object]time.Time {
	all, longest := map[layout.Object]time.Time{}, w.now.AddDate(0, 0, 60)
	for id, held := range w.needed() {
		if year := w.now.AddDate(0, 0, 365); held.After(year) {
			held = year
		}
		until := later(held, w.now.AddDate(0, 0, 60))
		all[layout.Object{Kind: layout.Shard, ID: id}], all[layout.Object{Kind: layout.Shard, ID: id, Number: 1}] = until, until
		longest = later(longest, until)
	}
	all[layout.Object{Kind: layout.Charter, Number: 1}] = longest
	for _, o := range w.entries {
		all[o] = longest
	}
	for _, r := range w.releases {
		all[layout.Object{Kind: layout.Release, ID: r.ID}] = longest
	}
	for o, until := range maps.Clone(all) {
		all[o.AsSpare()] = until
	}
	return all
}

func (w *world) checkKept(promised map[layout.Object]time.Time) {
	w.t.Helper()
	intact := w.intact()
	for o, until := range promised {
		locked, present := intact[o]
		if !present || w.record.Locked && locked.Before(until) {
			w.t.Fatalf("on %s, %s is present: %t, and locked until %s; promised was %s", w.now, o.Name(w.vault), present, locked, until)
		}
	}
}
