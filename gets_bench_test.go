package holdfast_test

import (
	"bytes"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"testing"

	"holdfast"
)

// BenchmarkGets makes 500 calls at once, for ten objects of one size. The nodes run in this process.
func BenchmarkGets(b *testing.B) {
	v, err := holdfast.Open(b.Context(), "shop", nil)
	check(err)
	defer v.Close()
	for _, size := range []int{10_000, 1_200_000} {
		var ids []holdfast.ID
		for i := range 10 {
			id, _, err := v.Put(b.Context(), bytes.NewReader(noise(byte(i), size)))
			check(err)
			ids = append(ids, id)
		}
		b.Run(fmt.Sprint(size), func(b *testing.B) {
			var whole atomic.Int64
			for b.Loop() {
				var all sync.WaitGroup
				for i := range 500 {
					all.Go(func() {
						r, err := v.Get(b.Context(), ids[i%len(ids)])
						if err == nil {
							defer r.Close()
							_, err = io.Copy(io.Discard, r)
						}
						if err != nil {
							b.Error(err)
							return
						}
						whole.Add(1)
					})
				}
				all.Wait()
			}
			b.ReportMetric(float64(whole.Load())/float64(b.N), "succeeded/op")
		})
	}
}
