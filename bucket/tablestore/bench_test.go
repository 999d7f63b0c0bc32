package tablestore_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/bucket/tablestore/memvault"
)

// BenchmarkPut includes the work of the holders in memory.
func BenchmarkPut(b *testing.B) {
	for _, size := range []int{10_000, 16 << 20} {
		b.Run(fmt.Sprint(size), func(b *testing.B) {
			g, content := start(b, memvault.New(twoOfFour, 4), 1), noise(size)
			var n atomic.Int64
			b.SetBytes(int64(size))
			b.SetParallelism(8)
			b.ResetTimer()
			b.RunParallel(func(pb *testing.PB) {
				for pb.Next() {
					if err := g.tryPut(fmt.Sprint(n.Add(1)), content); err != nil {
						b.Error(err)
					}
				}
			})
		})
	}
}

func BenchmarkGet(b *testing.B) {
	for _, rows := range []int{10_000, 1_000_000} {
		b.Run(fmt.Sprint(rows), func(b *testing.B) {
			g, value := start(b, memvault.New(twoOfFour, 4), 1), make([]byte, 100)
			key := func(i int) []byte { return fmt.Appendf(nil, "bucket/%08d", i) }
			for from := 0; from < rows; from += 10_000 {
				err := g.Update(b.Context(), func(tx table.Tx) error {
					for i := range 10_000 {
						tx.Put(table.Row{Key: key(from + i), Value: value})
					}
					return nil
				})
				if err != nil {
					b.Fatal(err)
				}
			}
			g.commit()
			for b.Loop() {
				if err := g.View(b.Context(), func(v table.View) error { _, _, err := v.Get(key(rand.IntN(rows))); return err }); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// BenchmarkRange reads 100 neighbouring rows of a past table, whose keys were written in random order.
func BenchmarkRange(b *testing.B) {
	for _, rows := range []int{100_000, 1_000_000} {
		b.Run(fmt.Sprint(rows), func(b *testing.B) {
			v := memvault.New(twoOfFour, 4)
			g := start(b, v, 1)
			for some := range slices.Chunk(rand.Perm(rows), rows/50) {
				err := g.Update(b.Context(), func(tx table.Tx) error {
					for _, i := range some {
						tx.Put(table.Row{Key: fmt.Appendf(nil, "shop/%06d/%02d", i/100, i%100), Value: noise(100)})
					}
					return nil
				})
				if err != nil {
					b.Fatal(err)
				}
				g.commit()
			}
			l := &meteredLedger{Ledger: v.Client(9)}
			for b.Loop() {
				only := table.Selection{Prefixes: [][]byte{fmt.Appendf(nil, "shop/%06d/", rand.IntN(rows/100))}}
				s, err := tablestore.SelectAt(b.Context(), l, time.Now(), b.TempDir(), only)
				if err != nil {
					b.Fatal(err)
				}
				_ = s.Close()
			}
			b.ReportMetric(float64(l.bytes.Load())/float64(b.N), "fetched-B/op")
		})
	}
}
