//go:build slow

package bucketpast

import (
	"context"
	"flag"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/bucket/tablestore/memvault"
	"holdfast/erasure"
	"holdfast/snapshot/loss"
)

var marketKeys = flag.Int("market-keys", 10_000_000, "the table of BenchmarkOneMerchant, a multiple of 10,000")

const shopSize = 100 // objects of one merchant

// BenchmarkOneMerchant times the rewinds of single merchants among ten million keys.
func BenchmarkOneMerchant(b *testing.B) {
	client := memvault.New(erasure.Code{K: 2, N: 4}, 4).Client(1)
	m := &market{b: b, ledger: memvault.OnDisk{Client: client, Dir: b.TempDir()}, dir: b.TempDir()}
	merchants := *marketKeys / shopSize
	stop := m.start()
	m.load()
	m.measure("load", merchants-1, merchants/2, 0)
	stop()
	defer m.start()()
	m.measure("start", merchants-2, merchants/2+1, 1)
}

// market is a gateway with one large bucket.
type market struct {
	*Keeper
	b      *testing.B
	ledger memvault.OnDisk
	dir    string
}

// onlyLedger has no more of a Vault than a rewind without locks needs.
type onlyLedger struct {
	tablestore.Ledger
	noUpkeep
}

type noUpkeep struct{ Vault }

func (m *market) must(err error) {
	if err != nil {
		m.b.Helper()
		m.b.Fatal(err)
	}
}

func (m *market) start() (stop func()) {
	s, err := tablestore.Open(m.b.Context(), tablestore.Config{Ledger: m.ledger, Device: m.ledger.Device, Dir: m.dir})
	m.must(err)
	m.Keeper = New(s, onlyLedger{Ledger: m.ledger, noUpkeep: noUpkeep{}})
	return func() { m.must(s.Close(m.b.Context())) }
}

func marketKey(i int) string { return fmt.Sprintf("%06d/file-%06d", i/shopSize, i%shopSize) }

// load stores some objects, and copies their rows to all other keys.
func (m *market) load() {
	const originals = 10_000
	ctx := m.b.Context()
	var items []bucket.Item
	for i := range originals {
		items = append(items, bucket.Item{Key: marketKey(i), Content: []byte(marketKey(i))})
	}
	m.must(bucket.PutMany(ctx, m.store, shop, items))
	var rows []table.Row
	for o, err := range bucket.Objects(ctx, m.store, shop, "") {
		m.must(err)
		rows = append(rows, o.AsCurrent())
	}
	current := rows[0].Key[:len(rows[0].Key)-len(marketKey(0))]
	for from := originals; from < *marketKeys; from += originals {
		m.must(m.store.Pace(ctx))
		m.must(m.store.Update(ctx, func(tx table.Tx) error {
			for i, row := range rows {
				row.Key = slices.Concat(current, []byte(marketKey(from+i)))
				tx.Put(row)
			}
			return nil
		}))
	}
}

// measure reports the longest rewind of some merchants, while the gateway commits and lists the bucket.
func (m *market) measure(after string, merchants ...int) {
	ctx, cancel := context.WithCancel(m.b.Context())
	var busy sync.WaitGroup
	defer busy.Wait()
	defer cancel()
	busy.Go(func() { _, _ = m.store.Commit(m.b.Context()) })
	busy.Go(func() { _, _ = m.losses.Look(ctx); m.losses.Run(ctx, func(loss.Book) {}) })
	var times []time.Duration
	for _, merchant := range merchants {
		times = append(times, m.emptyAndRewind(merchant))
	}
	m.b.Logf("after the %s: %v", after, times)
	m.b.ReportMetric(slices.Max(times).Seconds(), "s/rewind-after-"+after)
}

func (m *market) emptyAndRewind(merchant int) time.Duration {
	ctx, good := m.b.Context(), time.Now()
	<-time.After(2 * time.Millisecond) // transactions are dated in milliseconds
	m.must(bucket.Update(ctx, m.store, shop, func(e *bucket.Editor) (err error) {
		for i := 0; i < shopSize && err == nil; i++ {
			_, err = e.Delete(bucket.Deletion{Key: marketKey(merchant*shopSize + i)})
		}
		return err
	}))
	began := time.Now()
	p, err := m.Rewind(ctx, Rewinding{Bucket: shop, Prefix: fmt.Sprintf("%06d/", merchant), To: good})
	if err != nil || p.Back.Objects != shopSize {
		m.b.Fatalf("%+v: %v", p, err)
	}
	return time.Since(began)
}
