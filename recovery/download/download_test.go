//go:build slow

package download_test

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/offsite"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/offsite/remote/remotetest"
	"holdfast/recovery/download"
	"holdfast/recovery/offline"
	"holdfast/snapshot"
	"holdfast/vault/clienttest"
	"holdfast/vault/local"
)

// files are the objects of a copy, by name.
type files map[string][]byte

// history is the copy of one vault after each of two backups. The first has the file a, and the second b too.
type history struct {
	kit           local.Kit
	source        string
	first, second files
}

var monday = time.Date(2026, 3, 2, 3, 30, 0, 0, time.UTC)

const day = 24 * time.Hour

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newHistory(t *testing.T) history {
	m, run := newCopiedVault(t)
	h := history{kit: m.Kit, source: t.TempDir()}
	copyWith := func(file string) files {
		clienttest.WriteRandom(t, filepath.Join(h.source, file), 300_000)
		m.Backup(h.source)
		return run()
	}
	h.first = copyWith("a")
	h.second = copyWith("b")
	return h
}

// newCopiedVault returns a vault, and a function that brings its copy up to date and returns that.
func newCopiedVault(t *testing.T) (*clienttest.Merchant, func() files) {
	m, disk := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4)), filepath.Join(t.TempDir(), "copy")
	name, err := m.Home.Find("")
	must(t, err)
	cfg := offsite.Config{Home: m.Home, Options: m.Options()}
	cfg.Profile, err = m.Home.Load(name)
	must(t, err)
	address, err := remote.ParseAddress(disk)
	must(t, err)
	trial, err := offsite.Try(t.Context(), cfg, offsite.Addition{Address: address, NoLocks: true})
	must(t, err)
	must(t, trial.Accept(t.Context()))
	return m, func() files {
		_, err := offsite.Run(t.Context(), cfg, trial.Record.ID, offsite.RunOptions{})
		must(t, err)
		return filesIn(t, disk)
	}
}

// filesIn returns what a reader of a volume would look at.
func filesIn(t *testing.T, dir string) files {
	all := files{}
	must(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, _ fs.DirEntry, err error) error {
		if _, _, ok := layout.Parse(name); ok && err == nil {
			all[name], err = os.ReadFile(filepath.Join(dir, name))
		}
		return err
	}))
	return all
}

func (all files) withoutSpares() files {
	all = maps.Clone(all)
	maps.DeleteFunc(all, func(name string, _ []byte) bool { return strings.HasPrefix(name, "spare/") })
	return all
}

// bucket is a provider with a clock that the test sets.
type bucket struct {
	*remotetest.Memory
	t   *testing.T
	now time.Time
}

// bucket has the first backup from Monday on, and the second from Tuesday.
func (h history) bucket(t *testing.T, beforeTuesday func(b *bucket, coming []string)) *bucket {
	b := &bucket{t: t, now: monday}
	b.Memory = remotetest.NewMemory(func() time.Time { b.now = b.now.Add(time.Millisecond); return b.now })
	for _, name := range slices.Sorted(maps.Keys(h.first)) {
		b.put(name, h.first[name])
	}
	coming := slices.DeleteFunc(slices.Sorted(maps.Keys(h.second)), func(name string) bool { return h.first[name] != nil })
	if b.now = monday.Add(day / 2); beforeTuesday != nil {
		beforeTuesday(b, coming)
	}
	b.now = monday.Add(day)
	for _, name := range coming {
		b.put(name, h.second[name])
	}
	b.now = monday.Add(2 * day)
	return b
}

func (b *bucket) put(name string, content []byte) {
	_, err := b.Put(b.t.Context(), name, content, time.Time{})
	must(b.t, err)
}

func (h history) open(t *testing.T, b *bucket, dir string, asOf time.Time) (*download.Copy, context.Context, error) {
	return download.Open(t.Context(), download.Config{Store: b, Dir: dir, AsOf: asOf, Key: offline.Config{Entropy: h.kit.Entropy}, Warn: t.Logf})
}

// wantDownload downloads everything, and returns how many bytes that took.
func (h history) wantDownload(t *testing.T, b *bucket, dir string, asOf time.Time, want files) int64 {
	t.Helper()
	want = want.withoutSpares()
	c, ctx, err := h.open(t, b, dir, asOf)
	must(t, err)
	defer c.Close()
	must(t, c.Fetch(ctx, c.Segments()))
	if got := filesIn(t, c.Dir); !maps.EqualFunc(got, want, bytes.Equal) {
		t.Fatalf("the download has %q, and should have %q", slices.Sorted(maps.Keys(got)), slices.Sorted(maps.Keys(want)))
	}
	return c.Received()
}

// addJunk does one thing that the bucket's key allows.
func (h history) addJunk(b *bucket, random *rand.Rand, name string) {
	names := slices.Sorted(maps.Keys(h.second))
	content := bytes.Clone(h.second[name])
	switch random.IntN(6) {
	case 0:
		must(b.t, b.Delete(b.t.Context(), remote.Version{Name: name})) // adds a delete marker
	case 1:
		content[random.IntN(len(content))] ^= 1 << random.IntN(8)
		b.put(name, content)
	case 2:
		b.put(name, content[:random.IntN(len(content))])
	case 3:
		b.put(name, append(content, 0))
	case 4:
		if other := names[random.IntN(len(names))]; other != name {
			b.put(name, h.second[other])
		}
	case 5:
		kinds := []layout.Kind{layout.Charter, layout.Succession, layout.Entry, layout.Request, layout.Release, layout.Undo, layout.Shard}
		o := layout.Object{Kind: kinds[random.IntN(len(kinds))], ID: ident.SumDagCBOR(content[1:]), Number: 2}
		b.put(o.Name(h.kit.Vault), content)
	}
}

func TestDownload(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	h := newHistory(t)
	t.Run("junk changes nothing", h.junkChangesNothing)
	t.Run("junk that cannot be read", h.unreadableJunk)
	t.Run("as of a time", h.asOfATime)
	t.Run("as of a time, with times that have moved", h.movedTimes)
	t.Run("resumes", h.resumes)
	t.Run("one file", h.oneFile)
	t.Run("a broken line is no loss", h.brokenLineIsNoLoss)
	t.Run("one bad block in each file", h.badBlockInEachFile)
	t.Run("a flipped bit", h.flippedBit)
	t.Run("a damaged entry", h.damagedEntry)
	t.Run("the newest entry is absent", h.absentNewestEntry)
	t.Run("a later damaged shard", h.laterDamagedShard)
}

// The invariant: whatever is added beside the honest versions, after them or before them, the download is exactly those.
func (h history) junkChangesNothing(t *testing.T) {
	for seed := range uint64(25) {
		random := rand.New(rand.NewPCG(seed, 0))
		attack := func(b *bucket, names []string) {
			for range 3 * len(names) {
				h.addJunk(b, random, names[random.IntN(len(names))])
			}
		}
		t.Log("seed", seed)
		b := h.bucket(t, attack)
		attack(b, slices.Sorted(maps.Keys(h.second)))
		h.wantDownload(t, b, t.TempDir(), time.Time{}, h.second)
	}
}

// unreadableJunk has versions that an intruder has encrypted with a key of his own.
func (h history) unreadableJunk(t *testing.T) {
	b := h.bucket(t, nil)
	junk := layout.Object{Kind: layout.Shard, ID: ident.SumDagCBOR([]byte("junk")), Spare: true}.Name(h.kit.Vault)
	b.put(junk, []byte("one"))
	b.put(junk, []byte("two"))
	b.Before = func(r remotetest.Request, name string) error {
		if r == remotetest.Get && name == junk {
			return remote.ErrRefused
		}
		return nil
	}
	h.wantDownload(t, b, t.TempDir(), time.Time{}, h.second)
}

func isSnapshot(t *testing.T, entryFile []byte) bool {
	l, err := ledger.ParseLink(entryFile)
	must(t, err)
	e, err := ledger.VerifyEntry(l.Entry)
	must(t, err)
	return e.Kind == ledger.KindSnapshot
}

// movedTimes lists all but the last entry of each lane as later than it was, as Ceph 16 does after a renewal and a delete marker.
func (h history) movedTimes(t *testing.T) {
	b := &bucket{t: t}
	b.Memory = remotetest.NewMemory(func() time.Time { return b.now })
	for name, content := range h.second {
		b.now = monday.Add(30 * day)
		if _, o, _ := layout.Parse(name); o.Kind == layout.Entry && !o.Spare && (h.first[name] == nil || !isSnapshot(t, content)) {
			b.now = monday
		}
		b.put(name, content)
	}
	h.wantDownload(t, b, t.TempDir(), monday.Add(day), h.second)
}

func (h history) asOfATime(t *testing.T) {
	b, dir := h.bucket(t, nil), t.TempDir()
	h.wantDownload(t, b, dir, time.Time{}, h.second)
	for _, then := range []struct {
		asOf time.Time
		want files
	}{{monday.Add(time.Hour), h.first}, {time.Time{}, h.second}} {
		if again := h.wantDownload(t, b, dir, then.asOf, then.want); again > 0 {
			t.Errorf("%d bytes were downloaded again", again)
		}
	}
	if _, _, err := h.open(t, b, dir, monday.Add(-time.Hour)); !errors.Is(err, download.ErrTooEarly) {
		t.Errorf("before the first upload: %v", err)
	}
	for name := range h.first {
		b.put(name, []byte("junk"))
	}
	c, _, err := h.open(t, b, dir, time.Time{})
	must(t, err)
	defer c.Close()
	all := c.Uploads()
	if len(all) != 3 || all[0].Charters != 1 || all[1].Entries != 1 || all[2].Overwrites != len(h.first) || all[2].Bytes != 0 {
		t.Errorf("uploads: %+v", all)
	}
}

func (h history) resumes(t *testing.T) {
	b, dir := h.bucket(t, nil), t.TempDir()
	var left atomic.Int64
	b.Before = func(r remotetest.Request, _ string) error {
		if r == remotetest.Get && left.Add(-1) < 0 {
			return remote.ErrAway
		}
		return nil
	}
	for runs, err := 0, remote.ErrAway; err != nil; runs++ {
		if left.Store(2); !errors.Is(err, remote.ErrAway) || runs > 100*len(h.second) {
			t.Fatalf("run %d: %v", runs, err)
		}
		var c *download.Copy
		var ctx context.Context
		if c, ctx, err = h.open(t, b, dir, time.Time{}); err == nil {
			for _, id := range c.Segments() {
				err = errors.Join(err, c.Fetch(ctx, []ident.CID{id}))
			}
			c.Close()
		}
	}
	if again := h.wantDownload(t, b, dir, time.Time{}, h.second); again > 0 {
		t.Errorf("%d bytes were downloaded again", again)
	}
}

// dump reads one file of the newest snapshot.
func (h history) dump(ctx context.Context, t *testing.T, c *download.Copy, file string, plan func(offline.Needs)) error {
	v, err := offline.Open(ctx, offline.Config{Disks: c.Disks, Entropy: h.kit.Entropy, Offsite: true, Scratch: t.TempDir()})
	must(t, err)
	defer v.Close()
	newest, path := v.Snapshots[len(v.Snapshots)-1], snapshot.PathIn(filepath.Join(h.source, file))
	if plan != nil {
		var needs offline.Needs
		v.AddNeeds(ctx, &needs, newest.Snapshot, path)
		plan(needs)
	}
	src, got := v.Read(nil), new(bytes.Buffer)
	defer src.Close()
	if err := snapshot.Dump(ctx, src, newest.Info.Root, path, got); err != nil {
		return err
	}
	if want, _ := os.ReadFile(filepath.Join(h.source, file)); !bytes.Equal(got.Bytes(), want) {
		t.Errorf("%s differs", file)
	}
	return nil
}

func (h history) oneFile(t *testing.T) {
	c, ctx, err := h.open(t, h.bucket(t, nil), t.TempDir(), time.Time{})
	must(t, err)
	defer c.Close()
	var announced int64
	must(t, h.dump(ctx, t, c, "b", func(needs offline.Needs) {
		announced = c.Received() + c.CostOf(needs.Segments()).Bytes
		must(t, c.Fetch(ctx, needs.Segments()))
	}))
	if got := c.Received(); got != announced || got > 400_000 {
		t.Errorf("one of two files of 300,000 bytes took %d bytes, and %d were announced", got, announced)
	}
}

func (h history) brokenLineIsNoLoss(t *testing.T) {
	b := h.bucket(t, nil)
	c, ctx, err := h.open(t, b, t.TempDir(), time.Time{})
	must(t, err)
	defer c.Close()
	b.Before = func(remotetest.Request, string) error { return remote.ErrAway }
	if err := h.dump(ctx, t, c, "a", nil); err == nil || !errors.Is(c.Failure(), remote.ErrAway) {
		t.Errorf("the read ends with %v, and the download with %v", err, c.Failure())
	}
}

// The copy of an earlier release has no parity, so a shard with one wrong bit must reach the reader that can mend it.
func (h history) flippedBit(t *testing.T) {
	damaged := h
	damaged.first, damaged.second = h.first.withoutSpares(), h.second.withoutSpares()
	largest := slices.MaxFunc(slices.Sorted(maps.Keys(h.first)), func(a, b string) int { return len(h.first[a]) - len(h.first[b]) })
	damaged.first[largest] = bytes.Clone(h.first[largest])
	damaged.first[largest][len(h.first[largest])/2] ^= 4
	c, ctx, err := h.open(t, damaged.bucket(t, nil), t.TempDir(), time.Time{})
	must(t, err)
	defer c.Close()
	must(t, h.dump(ctx, t, c, "a", nil))
}

// cutOnTuesday cuts short each object of a kind that the second backup adds.
func (h history) cutOnTuesday(kind layout.Kind) history {
	h.second = maps.Clone(h.second)
	for name, content := range h.second {
		if _, o, _ := layout.Parse(name); o.Kind == kind && h.first[name] == nil {
			h.second[name] = content[:len(content)/2]
		}
	}
	return h
}

// The newest snapshot is read from its segments, and junk beside them is left out.
func (h history) damagedEntry(t *testing.T) {
	b := h.cutOnTuesday(layout.Entry).bucket(t, nil)
	b.put(layout.Object{Kind: layout.Shard, ID: ident.SumDagCBOR(nil)}.Name(h.kit.Vault), make([]byte, 1000))
	c, ctx, err := h.open(t, b, t.TempDir(), time.Time{})
	must(t, err)
	defer c.Close()
	if c.Unusable != 1 || c.Unnamed != 1 || len(c.Orphans()) == 0 {
		t.Fatalf("%d unusable files, %d unnamed segments, %d orphans", c.Unusable, c.Unnamed, len(c.Orphans()))
	}
	must(t, c.Fetch(ctx, c.Orphans()))
	must(t, h.dump(ctx, t, c, "b", nil))
}

// What an earlier download has put into the trash is no part of the copy as it was before.
func (h history) laterDamagedShard(t *testing.T) {
	b, dir := h.cutOnTuesday(layout.Shard).bucket(t, nil), t.TempDir()
	for _, asOf := range []time.Time{{}, monday.Add(time.Hour)} {
		c, ctx, err := h.open(t, b, dir, asOf)
		must(t, err)
		must(t, c.Fetch(ctx, c.Segments()))
		c.Close()
		trash, err := fs.Glob(os.DirFS(c.Dir), "trash/*/*/*/*")
		must(t, err)
		if (len(trash) > 0) != asOf.IsZero() {
			t.Errorf("as of %v, the trash has %q", asOf, trash)
		}
	}
}

// The invariant: without Tuesday's entry, a recovery takes Tuesday if all of its shards are there, and otherwise Monday
// without a sign of loss. Every subset of those shards is tried, in one folder.
func (h history) absentNewestEntry(t *testing.T) {
	tuesday := slices.DeleteFunc(h.second.shards(), func(name string) bool { return h.first[name] != nil })
	dir, all := t.TempDir(), 1<<len(tuesday)-1
	for subset := all; subset >= 0; subset-- {
		part := h
		part.second = maps.Clone(h.first)
		for i, name := range tuesday {
			if subset>>i&1 == 1 {
				part.second[name] = h.second[name]
			}
		}
		want, file := 1, "a"
		if subset == all {
			want, file = 2, "b"
		}
		c, ctx, err := h.open(t, part.bucket(t, nil), dir, time.Time{})
		must(t, err)
		must(t, c.Fetch(ctx, c.Orphans()))
		v, err := offline.Open(ctx, offline.Config{Disks: c.Disks, Entropy: h.kit.Entropy, Offsite: true, Scratch: t.TempDir()})
		must(t, err)
		choice, err := v.Newest(ctx)
		must(t, err)
		leavesOut := subset != 0 && subset != all
		if len(v.Snapshots) != want || choice.Newer.Any() || (c.Unnamed > 0) != leavesOut {
			t.Errorf("shards %b: %d snapshots, signs %+v, %d unnamed segments", subset, len(v.Snapshots), choice.Newer, c.Unnamed)
		}
		must(t, errors.Join(v.Close(), h.dump(ctx, t, c, file, nil)))
		c.Close()
	}
}
