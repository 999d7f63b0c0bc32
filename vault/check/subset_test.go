//go:build slow

package check

import (
	"fmt"
	"testing"

	"holdfast/internal/ident"
)

func TestSubsetGroupsCoverEachSegmentOnce(t *testing.T) {
	var times [100]int
	for n := 1; n <= 7; n++ {
		var o Options
		if err := o.SetSubset(fmt.Sprintf("%d/7", n)); err != nil {
			t.Fatal(err)
		}
		for i := range times {
			if o.inGroup(ident.SumDagCBOR([]byte{byte(i)})) {
				times[i]++
			}
		}
	}
	for i, n := range times {
		if n != 1 {
			t.Errorf("segment %d is in %d groups", i, n)
		}
	}
	for text, want := range map[string]int64{"2G": 2 << 30, "4096B": 4096, "1PB": 1e15, "0,5 GB": 5e8} {
		var o Options
		if err := o.SetSubset(text); err != nil || o.bytes != want {
			t.Errorf("%q: %d bytes, %v", text, o.bytes, err)
		}
	}
	for _, text := range []string{"0/7", "8/7", "1/0", "/", "200", "0G"} {
		if new(Options).SetSubset(text) == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}
