package tablestore_test

import (
	"bytes"
	"context"
	"crypto/md5"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"runtime/pprof"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/bucket/tablestore/memvault"
)

// These benchmarks give the figures of docs/reference/measured.md#many-keys.

var mostKeys = flag.Int("many-keys", 10_000_000, "the larger table of BenchmarkManyKeys, a multiple of 100,000")

const readable = 100_000 // planted objects whose content can be read

// BenchmarkFreshGateway starts a gateway without a local copy, on a base of a million keys and 600,000 later ones.
func BenchmarkFreshGateway(b *testing.B) {
	m := plant(b, 1_000_000)
	usual := debug.SetGCPercent(800)                    // this part is not measured
	for _, n := range []int{400_000, 150_000, 50_000} { // no run replaces the one before
		for range n / 5000 {
			m.put(5000)
		}
		m.commit()
	}
	if m.RunCount() < 4 {
		b.Fatalf("the table has %d runs", m.RunCount())
	}
	m.stop()
	debug.SetGCPercent(usual)
	m.startFresh()
	m.stop()
}

// BenchmarkManyKeys measures a fresh gateway, and then its requests.
func BenchmarkManyKeys(b *testing.B) {
	for _, keys := range []int{100_000, *mostKeys} {
		b.Run(fmt.Sprint(keys), func(b *testing.B) {
			m, order := plant(b, keys), rand.Perm(readable)
			m.stop()
			peak := watchHeap()
			m.startFresh()
			m.measure("lookup", 100_000, func(int) { m.get(rand.IntN(keys)) })
			m.measure("GET", 20_000, func(i int) {
				o := m.get(order[i] * (keys / readable))
				m.must(bucket.Read(b.Context(), m, o, 0, o.Size, io.Discard))
			})
			m.measure("list", 2000, func(int) { m.list(rand.IntN(keys - 1000)) })
			m.measure("commit", 200, func(int) { m.put(1); m.commit() })
			m.measure("put-1000", 50, func(int) { m.put(1000) })
			m.stop()
			b.ReportMetric(peak()/1e6, "MB-heap")
			b.ReportMetric(float64(len(m.vault.Entries()[100].Manifest))/1e3, "KB-manifest")
		})
	}
}

// manyKeys is a gateway with one large bucket.
type manyKeys struct {
	*tablestore.Store
	b      *testing.B
	ledger memvault.OnDisk
	vault  *memvault.Vault
	dir    string
	keys   int // that were planted
}

func (m *manyKeys) must(err error) {
	if err != nil {
		m.b.Helper()
		m.b.Fatal(err)
	}
}

func (m *manyKeys) open() {
	var err error
	m.dir = m.b.TempDir()
	m.Store, err = tablestore.Open(m.b.Context(), tablestore.Config{Ledger: m.ledger, Device: m.ledger.Device, Dir: m.dir})
	m.must(err)
}

func (m *manyKeys) stop() {
	m.must(errors.Join(m.Close(m.b.Context()), os.RemoveAll(m.dir)))
	m.Store = nil
}

func (m *manyKeys) commit() {
	for more := true; more; more = m.RunIsPartial() {
		_, err := m.Commit(m.b.Context())
		m.must(err)
	}
}

// ascending is the URL-safe alphabet of base64, in the order of its bytes.
var ascending = base64.NewEncoding("-0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz").WithPadding(base64.NoPadding)

// name returns the ith of the planted keys, which are random and ascend, and its 32 bytes.
func (m *manyKeys) name(i int) (string, [32]byte) {
	p, width := sha256.Sum256(binary.BigEndian.AppendUint64(nil, uint64(i))), math.MaxUint64/uint64(m.keys)
	binary.BigEndian.PutUint64(p[:], uint64(i)*width+binary.BigEndian.Uint64(p[:])%width)
	return ascending.EncodeToString(p[:]), p
}

// plant commits a base without a transaction for each row. The rows are those of one real object, with other keys,
// digests and chunks.
func plant(b *testing.B, keys int) *manyKeys {
	v := memvault.New(twoOfFour, 4)
	defer debug.SetGCPercent(debug.SetGCPercent(800)) // this part is not measured
	m, ctx := &manyKeys{b: b, keys: keys, vault: v, ledger: memvault.OnDisk{Client: v.Client(1), Dir: b.TempDir()}}, b.Context()
	m.open()
	u, content := m.NewUpload(), noise(16)
	defer u.Close()
	for range readable {
		m.must(u.Add(ctx, noise(16)))
	}
	m.must(bucket.PutMany(ctx, m, "shop", []bucket.Item{{Key: "~", Content: content}}))
	var chunks []table.Chunk
	var sample table.Row
	m.must(m.Update(ctx, func(tx table.Tx) (err error) {
		chunks = tx.Chunks(u)
		sample, _, err = tx.Get(append(bucket.Prefix("shop"), 3, '~'))
		return err
	}))
	sum := md5.Sum(content)
	digest, stride := bytes.Index(sample.Value, sum[:]), keys/readable
	m.must(m.Plant(ctx, func(yield func(table.Row) bool) {
		for i := range keys {
			name, random := m.name(i)
			row := table.Row{Key: append(slices.Clip(sample.Key[:len(sample.Key)-1]), name...), Value: slices.Clone(sample.Value)}
			id := sha256.Sum256(random[:])
			if row.Chunks = []table.Chunk{chunks[i/stride]}; i%stride > 0 {
				row.Chunks[0].ID = id
			}
			id = sha256.Sum256(id[:])
			if copy(row.Value[digest:], id[:md5.Size]); !yield(row) {
				return
			}
		}
	}))
	m.commit()
	return m
}

// put stores objects of 16 bytes with random keys, in one transaction.
func (m *manyKeys) put(n int) {
	items := make([]bucket.Item, n)
	for i, p := 0, noise(48*n); i < n; i, p = i+1, p[48:] {
		items[i] = bucket.Item{Key: ascending.EncodeToString(p[:32]), Content: p[32:48]}
	}
	m.must(bucket.PutMany(m.b.Context(), m, "shop", items))
}

func (m *manyKeys) get(i int) *bucket.Object {
	name, _ := m.name(i)
	o, err := bucket.Get(m.b.Context(), m, "shop", name)
	m.must(err)
	return o
}

func (m *manyKeys) list(from int) {
	name, _ := m.name(from)
	m.must(bucket.View(m.b.Context(), m, "shop", func(b *bucket.Bucket) error {
		page, err := b.List(bucket.Query{After: name, Max: 1000})
		if err == nil && len(page.Items) != 1000 {
			err = fmt.Errorf("a page has %d keys", len(page.Items))
		}
		return err
	}))
}

// startFresh is labelled in CPU profiles.
func (m *manyKeys) startFresh() {
	runtime.GC()
	cpu, written, peak := m.cpu(), m.written(), watchHeap()
	pprof.Do(m.b.Context(), pprof.Labels("phase", "start"), func(context.Context) { m.open() })
	m.b.ReportMetric((m.cpu() - cpu).Seconds(), "CPU-s/start")
	m.b.ReportMetric((m.written()-written)/1e9, "GB-written/start")
	m.b.ReportMetric(peak()/1e6, "MB-heap/start")
	m.get(m.keys - 1)
}

func (m *manyKeys) measure(what string, n int, f func(i int)) {
	before, faults := m.cpu(), m.usage()
	pprof.Do(m.b.Context(), pprof.Labels("phase", what), func(context.Context) {
		for i := range n {
			f(i)
		}
	})
	m.b.ReportMetric(float64((m.cpu()-before).Microseconds())/float64(n), "CPU-us/"+what)
	after := m.usage()
	m.b.Logf("%s: %d calls, %d minor and %d major page faults", what, n, after.Minflt-faults.Minflt, after.Majflt-faults.Majflt)
}

func (m *manyKeys) usage() (u syscall.Rusage) {
	m.must(syscall.Getrusage(syscall.RUSAGE_SELF, &u))
	return u
}

func (m *manyKeys) cpu() time.Duration {
	u := m.usage()
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// written returns the bytes of all this process's calls to write.
func (m *manyKeys) written() (n float64) {
	p, err := os.ReadFile("/proc/self/io")
	m.must(err)
	_, err = fmt.Sscanf(string(p), "rchar: %f\nwchar: %f", &n, &n)
	m.must(err)
	return n
}

// watchHeap returns a function that stops it, and returns the most bytes that objects have taken, dead ones included.
func watchHeap() (peak func() float64) {
	var most uint64
	var running sync.WaitGroup
	stop := make(chan struct{})
	runtime.GC()
	runtime.GC() // which empties the pools
	running.Go(func() {
		for sample, tick := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}, time.Tick(20*time.Millisecond); ; {
			metrics.Read(sample)
			most = max(most, sample[0].Value.Uint64())
			select {
			case <-tick:
			case <-stop:
				return
			}
		}
	})
	return func() float64 { close(stop); running.Wait(); return float64(most) }
}
