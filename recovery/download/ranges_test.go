//go:build slow

package download_test

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/erasure"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/offsite/remote/remotetest"
	"holdfast/recovery/download"
	"holdfast/recovery/offline"
	"holdfast/snapshot"
	"holdfast/store/disk"
	"holdfast/vault/catalog"
	"holdfast/vault/clienttest"
)

const (
	nights    = 20
	manyFiles = 16_000
)

// newMonth backs up many small files and a large one, and then a new folder each night.
func newMonth(t *testing.T) history {
	m, run := newCopiedVault(t)
	h := history{kit: m.Kit, source: t.TempDir()}
	write := func(name string, content []byte) {
		must(t, os.MkdirAll(filepath.Join(h.source, filepath.Dir(name)), 0o700))
		must(t, os.WriteFile(filepath.Join(h.source, name), content, 0o600))
	}
	for i := range manyFiles {
		write(fmt.Sprintf("old/%02d/%03d", i/200, i%200), fmt.Appendf(nil, "invoice %d", i))
	}
	clienttest.WriteRandom(t, filepath.Join(h.source, "old", "film"), 2<<20)
	for night := range nights {
		must(t, os.Mkdir(filepath.Join(h.source, fmt.Sprint(night)), 0o700))
		clienttest.WriteRandom(t, filepath.Join(h.source, fmt.Sprint(night), "photo"), 100_000)
		m.Backup(h.source)
		if night == 0 {
			m.Backup(filepath.Join(h.source, "0")) // another source
		}
	}
	h.first = run()
	h.second = h.first
	return h
}

// smallRead is what one file has cost beyond the ledger.
type smallRead struct {
	bytes, announced int64
	wholeShards      int
	markers          int
}

// readLatest reads a file as a recovery of latest:PATH does. It fails the test if it gets other bytes than were stored.
func (h history) readLatest(t *testing.T, b remote.Store, file string) (cost smallRead, _ error) {
	key := offline.Config{Entropy: h.kit.Entropy, Offsite: true, Scratch: t.TempDir()}
	c, ctx, err := download.Open(t.Context(), download.Config{Store: b, Dir: t.TempDir(), Key: key, Warn: t.Logf})
	must(t, err)
	defer c.Close()
	ledger := c.Received()
	must(t, c.Fetch(ctx, c.Orphans()))
	key.Disks = c.Disks
	v, err := offline.Open(ctx, key)
	must(t, err)
	defer v.Close()
	c.UseRanges()
	path := snapshot.PathIn(filepath.Join(h.source, file))
	snap, _, err := v.Latest(catalog.Filter{Holds: path})
	must(t, err)
	src, needs, got := v.Seek(snap.Snapshot, nil), new(offline.Needs), new(bytes.Buffer)
	defer src.Close()
	src.AddNeeds(ctx, needs, path)
	whole, ranges := c.Plan(needs)
	cost.announced = c.Received() - ledger + c.CostOf(whole).Bytes + ranges.Bytes
	if err = c.Fetch(ctx, whole); err == nil {
		err = snapshot.Dump(ctx, src, snap.Info.Root, path, got)
	}
	if want, _ := os.ReadFile(filepath.Join(h.source, file)); err == nil && !bytes.Equal(got.Bytes(), want) {
		t.Fatalf("%s differs", file)
	}
	for name := range filesIn(t, c.Dir) {
		if strings.HasPrefix(name, "shards/") {
			cost.wholeShards++
		}
	}
	cost.bytes = c.Received() - ledger
	all, _ := c.Total()
	cost.markers = all.Markers
	return cost, errors.Join(err, c.Failure())
}

func TestSmallReads(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	h := newMonth(t)
	t.Run("a small file takes ranges", h.smallFileTakesRanges)
	t.Run("a large file takes its segment", h.largeFileTakesItsSegment)
	t.Run("damage and junk", h.damageAndJunk)
	t.Run("delete markers", h.markersCostNoSegment)
	t.Run("a lost entry", h.lostEntryCostsNoFile)
	t.Run("a broken line is no loss", h.brokenLineEndsRanges)
	t.Run("an outage of one object is waited out", h.rangesOutlastAnOutage)
	t.Run("a server that ignores ranges", h.ignoredRangesEnd)
	t.Run("a damaged index", h.damagedIndexCostsNoFile)
}

// The first backup's index part alone has 832,000 bytes.
func (h history) smallFileTakesRanges(t *testing.T) {
	for _, file := range []string{"old/00/000", "old/41/100", "old/79/199", "7/photo", "19/photo"} {
		cost, err := h.readLatest(t, h.bucket(t, nil), file)
		must(t, err)
		t.Logf("%s: %+v", file, cost)
		ownShards := 0
		if strings.HasSuffix(file, "photo") { // it fills its night's data segment
			ownShards = 2
		}
		if cost.bytes > 700_000 || cost.wholeShards != ownShards || cost.bytes > cost.announced {
			t.Errorf("%s took %+v", file, cost)
		}
	}
}

func (h history) largeFileTakesItsSegment(t *testing.T) {
	cost, err := h.readLatest(t, h.bucket(t, nil), "old/film")
	must(t, err)
	if cost.wholeShards != 2 || cost.bytes > cost.announced {
		t.Errorf("it took %+v", cost)
	}
}

func (all files) shards() (names []string) {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(name string) bool { return !strings.HasPrefix(name, "shards/") })
}

// The invariant: a small read gives the stored bytes if a download of whole shards would. Here every shard has lost
// a run of bytes that its spare can rebuild, or lies below junk, or both.
func (h history) damageAndJunk(t *testing.T) {
	mended := 0
	for seed := range uint64(8) {
		random, damaged := rand.New(rand.NewPCG(seed, 1)), h
		t.Log("seed", seed)
		damaged.first = maps.Clone(h.first)
		for _, name := range h.first.shards() {
			if random.IntN(3) > 0 {
				content := bytes.Clone(h.first[name])
				rest := content[random.IntN(len(content)):]
				clear(rest[:min(len(rest), 1+random.IntN(60_000))])
				damaged.first[name] = content
			}
		}
		b := damaged.bucket(t, nil)
		for _, name := range h.first.shards() {
			if random.IntN(3) == 0 {
				junk := bytes.Clone(h.first[name])
				slices.Reverse(junk[:len(junk)/2])
				b.put(name, junk[:len(junk)-random.IntN(2)*len(junk)/3])
			}
		}
		cost, err := h.readLatest(t, b, []string{"old/13/013", "3/photo"}[seed%2])
		must(t, err)
		if seed%2 == 0 { // the photo's segment is downloaded whole anyway
			mended += cost.wholeShards
		}
	}
	if mended == 0 {
		t.Error("no range has met the damage")
	}
}

func (h history) markersCostNoSegment(t *testing.T) {
	b := h.bucket(t, nil)
	for _, name := range h.first.shards() {
		must(t, b.Delete(t.Context(), remote.Version{Name: name})) // adds a delete marker
	}
	cost, err := h.readLatest(t, b, "old/13/013")
	must(t, err)
	if cost.wholeShards > 0 || cost.markers != len(h.first.shards()) {
		t.Errorf("it took %+v", cost)
	}
}

func (h history) lostEntryCostsNoFile(t *testing.T) {
	c, ctx, err := h.open(t, h.bucket(t, nil), t.TempDir(), monday.Add(day))
	must(t, err)
	defer c.Close()
	v, err := offline.Open(ctx, offline.Config{Disks: c.Disks, Entropy: h.kit.Entropy, Offsite: true, Scratch: t.TempDir()})
	must(t, err)
	defer v.Close()
	entry := layout.Object{Kind: layout.Entry, ID: v.Snapshots[1+7].Link.CID}
	h.first = maps.Clone(h.first)
	delete(h.first, entry.Name(h.kit.Vault))
	delete(h.first, entry.AsSpare().Name(h.kit.Vault))
	h.second = h.first
	_, err = h.readLatest(t, h.bucket(t, nil), "7/photo")
	must(t, err)
}

func (h history) brokenLineEndsRanges(t *testing.T) {
	b := h.bucket(t, nil)
	b.Before = func(_ remotetest.Request, name string) error {
		if strings.HasPrefix(name, "shards/") {
			return remote.ErrAway
		}
		return nil
	}
	if _, err := h.readLatest(t, b, "7/photo"); !errors.Is(err, remote.ErrAway) {
		t.Errorf("the read ends with %v", err)
	}
}

// served puts the copy behind an S3 server with a front.
func (h history) served(t *testing.T, front func(*remotetest.Server) remotetest.Front) remote.Store {
	m := remotetest.NewMemory(time.Now)
	for name, content := range h.first {
		_, err := m.Put(t.Context(), name, content, time.Time{})
		must(t, err)
	}
	s := remotetest.NewServer(t, m, httptest.NewServer)
	s.SetFront(front(s))
	at, err := remote.ParseAddress("s3:http://" + remotetest.Host + "/" + remotetest.Bucket)
	must(t, err)
	conn, err := s.Open(at, remote.Credentials{AccessKey: "key", SecretKey: "secret"}, remote.Options{})
	must(t, err)
	t.Cleanup(func() { must(t, conn.Close()) })
	return conn
}

func isShardDownload(r *http.Request) bool {
	return remotetest.IsDownload(r) && strings.HasPrefix(remotetest.KeyOf(r), "shards/")
}

// The first shard that is asked for fails for almost five minutes, and has no spare.
func (h history) rangesOutlastAnOutage(t *testing.T) {
	h.first = h.first.withoutSpares()
	var failing string
	var refused atomic.Int64
	store := h.served(t, func(s *remotetest.Server) remotetest.Front {
		return remotetest.When(func(r *http.Request) bool {
			if failing == "" && isShardDownload(r) {
				failing = remotetest.KeyOf(r)
			}
			fails := isShardDownload(r) && remotetest.KeyOf(r) == failing && s.Clock.Elapsed() < 280*time.Second
			if fails {
				refused.Add(1)
			}
			return fails
		}, remotetest.Refusal(500, "InternalError", ""))
	})
	cost, err := h.readLatest(t, store, "old/13/013")
	must(t, err)
	if refused.Load() == 0 || cost.wholeShards > 0 {
		t.Errorf("after %d refusals it took %+v", refused.Load(), cost)
	}
}

// Each range would cost all that precedes it. So only the first few are asked for, and each shard once.
func (h history) ignoredRangesEnd(t *testing.T) {
	var ranges atomic.Int64
	store := h.served(t, func(*remotetest.Server) remotetest.Front {
		return remotetest.When(isShardDownload, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
			if r.Header.Get("Range") != "" {
				ranges.Add(1)
			}
			r.Header.Del("Range")
			next.ServeHTTP(w, r)
		})
	})
	_, err := h.readLatest(t, store, "old/13/013")
	must(t, err)
	if n := ranges.Load(); n == 0 || n > 2 {
		t.Errorf("%d ranges were asked for", n)
	}
}

// Half of the first backup's index part is lost, and there are no spares. Its folders and its data are intact.
func (h history) damagedIndexCostsNoFile(t *testing.T) {
	c, ctx, err := h.open(t, h.bucket(t, nil), t.TempDir(), time.Time{})
	must(t, err)
	defer c.Close()
	v, err := offline.Open(ctx, offline.Config{Disks: c.Disks, Entropy: h.kit.Entropy, Offsite: true, Scratch: t.TempDir()})
	must(t, err)
	defer v.Close()
	src, meta := v.Read(nil), v.Metadata()[0]
	defer src.Close()
	parts, err := src.Parts(ctx, meta)
	must(t, err)
	h.first = h.first.withoutSpares()
	name := func(row int64) string {
		return layout.Object{Kind: layout.Shard, ID: meta, Number: int(row)}.Name(h.kit.Vault)
	}
	encoded, err := disk.HeaderDescriptor(h.first[name(0)])
	must(t, err)
	d, err := erasure.ParseDescriptor(encoded)
	must(t, err)
	for row := range int64(d.K) {
		content := bytes.Clone(h.first[name(row)])
		payload, start := content[disk.PayloadOffset(encoded):][:d.RowSize()], row*d.RowSize()
		within := func(at int64) int64 { return min(max(at-start, 0), d.RowSize()) }
		clear(payload[within(parts.A+parts.B/4):within(parts.A+parts.B*3/4)])
		h.first[name(row)] = content
	}
	h.second = h.first
	for _, file := range []string{"old/41/100", "old/film"} {
		_, err := h.readLatest(t, h.bucket(t, nil), file)
		must(t, err)
	}
	whole, ctx, err := h.open(t, h.bucket(t, nil), t.TempDir(), time.Time{})
	must(t, err)
	defer whole.Close()
	must(t, h.dump(ctx, t, whole, "old/41/100", nil))
}
