//go:build slow

package releases

import (
	"fmt"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// BenchmarkCache loads and saves the finished expiries of an hourly job with 90 days, on days 120 and 1,200.
func BenchmarkCache(b *testing.B) {
	name := func(what string, i int) []ident.CID { return []ident.CID{ident.SumDagCBOR(fmt.Append(nil, what, i))} }
	for _, count := range []int{552, 26_472} {
		dir := b.TempDir()
		r := New(dir)
		for i := range count {
			release := ledger.Release{Request: name("request", i)[0], Charter: name("charter", 0)[0], Segments: append(name("data", i), name("meta", i)...)}
			r.archive.add(ledger.NewFinished(release, ledger.Request{Targets: name("entry", i)}, ledgertest.Start().Add(time.Duration(i)*time.Hour)))
		}
		r.Save()
		b.Run(fmt.Sprint(count), func(b *testing.B) {
			for b.Loop() {
				r := New(dir)
				if r.Load(nil); len(r.Forgotten) != count {
					b.Fatalf("%d snapshots are deleted", len(r.Forgotten))
				}
				r.Conclude()
				r.Save()
			}
		})
	}
}
