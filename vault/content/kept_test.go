package content

import (
	"os"
	"testing"
	"time"

	"holdfast/internal/ident"
)

func TestKeptSegmentsAreBounded(t *testing.T) {
	dir, s := t.TempDir(), func(i int) ident.CID { return ident.SumDagCBOR([]byte{byte(i)}) }
	open := func(released ident.CID) *keptSegments {
		return &keptSegments{dir: dir, room: 8 * keptLeast, released: func(segment ident.CID) bool { return segment == released }}
	}
	k := open(ident.CID{})
	for i := range 8 {
		k.Save(s(i), []byte{byte(i)})
		if long := time.Unix(int64(1e9+i), 0); os.Chtimes(k.path(s(i)), long, long) != nil {
			t.Fatalf("segment %d was not saved", i)
		}
	}
	if p := []byte{9}; !k.Load(s(0), p) || p[0] != 0 || k.Load(s(1), make([]byte, 2)) {
		t.Error("a copy is loaded if, and only if, it has the right length")
	}
	k.Save(s(8), []byte{8})
	open(s(7)).Save(s(9), []byte{9})
	for i, want := range []bool{true, false, false, false, true, true, true, false, true, true} {
		if k.Has(s(i)) != want {
			t.Errorf("segment %d is kept: %t", i, !want)
		}
	}
}
