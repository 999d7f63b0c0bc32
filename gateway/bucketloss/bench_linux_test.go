//go:build slow

package bucketloss_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"syscall"
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/bucket/tablestore/memvault"
	"holdfast/erasure"
	"holdfast/gateway/bucketloss"
	"holdfast/gateway/bucketpast"
	"holdfast/internal/ident"
	"holdfast/vault/deletion/longpast"
)

var watchedKeys = flag.Int("watched-keys", 10_000_000, "the table of BenchmarkWatch, a multiple of 10,000")

// BenchmarkWatch measures the CPU time that a writer and a trustee spend on the watch for losses.
func BenchmarkWatch(b *testing.B) {
	ctx, w := b.Context(), newWatched(b)
	dir := b.TempDir()
	watch := bucketloss.New(w.writer, w.ledger)
	trustee := bucketloss.NewTrustee(filepath.Join(dir, "book"), filepath.Join(dir, "censuses"), func(text string) { b.Error(text) })
	past := bucketpast.Trustee{Store: w.reader, Vault: withLongPast{w.ledger}, File: filepath.Join(dir, "past")}
	writerLooks := func() error { _, err := watch.Look(ctx); return err }
	trusteeLooks := func() error { return trustee.Step(ctx, w.reader) }

	writerScans := w.share("writer-listing", 24*time.Hour, writerLooks)
	trusteeScans := w.share("trustee-listing", 24*time.Hour, trusteeLooks)
	trusteeScans += w.share("audit", bucketloss.AuditEvery, func() error { return trustee.Audit(ctx, w.reader) })
	trusteeScans += w.share("long-past", 6*time.Hour, func() error { _, err := past.Look(ctx); return err })

	for kind, write := range map[string]func(key string) error{
		"plain": func(key string) error {
			return bucket.PutMany(ctx, w.writer, "shop", []bucket.Item{{Key: key, Content: []byte(key)}})
		},
		"multipart": func(key string) error { return bucketloss.PutInParts(ctx, w.writer, key) },
	} {
		const seconds = 60
		var atWriter, atTrustee time.Duration
		tick := time.Tick(time.Second)
		for range seconds {
			w.must(write(keyOf(rand.IntN(*watchedKeys))))
			<-tick
			atWriter += w.cpuOf(writerLooks)
			atTrustee += w.cpuOf(trusteeLooks)
		}
		b.ReportMetric(100*(atWriter.Seconds()/seconds+writerScans), "%core/writer-"+kind)
		b.ReportMetric(100*(atTrustee.Seconds()/seconds+trusteeScans), "%core/trustee-"+kind)
	}
}

// watched is one large bucket, at its writer and at a gateway that reads.
type watched struct {
	b              *testing.B
	ledger         memvault.OnDisk
	writer, reader *tablestore.Store
}

func newWatched(b *testing.B) *watched {
	defer debug.SetGCPercent(debug.SetGCPercent(300)) // this part is not measured
	v := memvault.New(erasure.Code{K: 2, N: 4}, 4)
	w := &watched{b: b, ledger: memvault.OnDisk{Client: v.Client(1), Dir: b.TempDir()}}
	w.writer = w.open(tablestore.Config{Ledger: w.ledger, Device: w.ledger.Device})
	w.fill()
	for range 1 + *watchedKeys/1_000_000 { // a long run takes several commits
		_, err := w.writer.Commit(b.Context())
		w.must(err)
	}
	w.must(w.writer.Close(b.Context())) // so that no commit goes on during a measurement
	w.writer = w.open(tablestore.Config{Ledger: w.ledger, Device: w.ledger.Device})
	w.reader = w.open(tablestore.Config{Ledger: memvault.OnDisk{Client: v.Client(2), Dir: w.ledger.Dir}, Salvage: true})
	return w
}

func (w *watched) open(c tablestore.Config) *tablestore.Store {
	c.Dir = filepath.Join(w.ledger.Dir, fmt.Sprint("reads-", c.Device.IsZero()))
	s, err := tablestore.Open(w.b.Context(), c)
	w.must(err)
	w.b.Cleanup(func() { _ = s.Close(context.Background()) })
	return s
}

func keyOf(i int) string { return fmt.Sprintf("%06d/file-%06d", i/100, i%100) }

// fill stores some objects, and copies their rows to all other keys.
func (w *watched) fill() {
	const originals = 10_000
	ctx, current := w.b.Context(), slices.Clip(append(bucket.Prefix("shop"), 3))
	var items []bucket.Item
	for i := range originals {
		items = append(items, bucket.Item{Key: keyOf(i), Content: []byte(keyOf(i))})
	}
	w.must(bucket.PutMany(ctx, w.writer, "shop", items))
	var rows []table.Row
	for o, err := range bucket.Objects(ctx, w.writer, "shop", "") {
		w.must(err)
		rows = append(rows, o.AsCurrent())
	}
	for from := originals; from < *watchedKeys; from += originals {
		w.must(w.writer.Update(ctx, func(tx table.Tx) error {
			for i, row := range rows {
				row.Key = append(current, keyOf(from+i)...)
				tx.Put(row)
			}
			return nil
		}))
		w.must(w.writer.Pace(ctx))
	}
}

func (w *watched) must(err error) {
	if err != nil {
		w.b.Helper()
		w.b.Fatal(err)
	}
}

// cpuOf returns the CPU time of the whole process during a call.
func (w *watched) cpuOf(f func() error) time.Duration {
	var before, after syscall.Rusage
	w.must(errors.Join(syscall.Getrusage(syscall.RUSAGE_SELF, &before), f(), syscall.Getrusage(syscall.RUSAGE_SELF, &after)))
	return time.Duration(after.Utime.Nano() + after.Stime.Nano() - before.Utime.Nano() - before.Stime.Nano())
}

// share returns the part of a core that periodic work takes.
func (w *watched) share(what string, period time.Duration, f func() error) float64 {
	runtime.GC()
	took := w.cpuOf(f).Seconds()
	w.b.ReportMetric(took, "CPU-s/"+what)
	return took / period.Seconds()
}

// withLongPast is a vault with the usual rule, which has not held a state yet.
type withLongPast struct{ tablestore.Ledger }

func (withLongPast) LongPast() longpast.Rule { return longpast.Default() }

func (withLongPast) Referred(context.Context, ident.CID) (map[ident.CID]bool, error) {
	return nil, errors.ErrUnsupported
}
