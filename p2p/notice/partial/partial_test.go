package partial

import (
	"fmt"
	"testing"

	"holdfast/internal/ident"
)

func FuzzRead(f *testing.F) {
	f.Add(true, int64(0), End)
	f.Add(true, int64(-1), int64(5))
	f.Add(true, int64(9), int64(5))
	f.Add(true, int64(0), End+1)
	f.Add(false, int64(1), int64(5))
	f.Fuzz(func(t *testing.T, active bool, from, to int64) {
		d := Read(active, from, to)
		if d == (Drain{Active: active}) {
			return
		}
		if d != (Drain{true, from, to}) || !active || from < 0 || from >= to || to > End {
			t.Errorf("read as %+v", d)
		}
	})
}

func TestNodesOfferDifferentSegments(t *testing.T) {
	a, b := ident.PublicKey{1}, ident.PublicKey{2}
	quarter := Read(true, 0, End/4)
	all, ofA, ofBoth := Drains{a: quarter, b: quarter}, 0, 0
	for i := range 4000 {
		if segment := ident.SumDagCBOR(fmt.Append(nil, i)); all.Offers(a, segment) {
			ofA++
			if all.Offers(b, segment) {
				ofBoth++
			}
		}
	}
	if ofA < 900 || ofA > 1100 || ofBoth < 200 || ofBoth > 300 {
		t.Errorf("of 4000 segments one node offers %d, and both %d", ofA, ofBoth)
	}
}
