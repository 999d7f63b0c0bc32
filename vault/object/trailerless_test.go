package object

import (
	"reflect"
	"testing"

	"holdfast/erasure"
	"holdfast/internal/ident"
)

func TestFoundPartsAreThoseOfTheTrailer(t *testing.T) {
	for _, size := range []int{1, 60_000} {
		b := newBed(t, erasure.Code{K: 2, N: 4}, 0)
		w := b.writer()
		b.store(w, noise(size, 1))
		if _, err := w.Flush(t.Context()); err != nil {
			t.Fatal(err)
		}
		c, err := w.Finish(t.Context(), []byte(ageLine+"a sealed snapshot"))
		if err != nil {
			t.Fatal(err)
		}
		b.learn(c, b.own)
		meta := ident.SumDagCBOR(c.Segments[0].Descriptor)
		r := b.reader()
		want, err := r.Index(t.Context(), meta)
		if err != nil {
			t.Fatal(err)
		}
		found := r.FindParts(t.Context(), meta)
		if got, err := r.IndexAt(t.Context(), meta, found); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%d bytes, parts %+v: %v", size, found, err)
		}
	}
}
