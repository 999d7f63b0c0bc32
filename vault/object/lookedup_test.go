package object

import (
	"testing"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/vault/index"
)

// An expected chunk is looked up once, unless the place that was found then has become useless.
func TestExpectedChunkIsLookedUpOnce(t *testing.T) {
	t.Parallel()
	b, data := newBed(t, erasure.Code{K: 1, N: 2}, 0), noise(1000, 1)
	w := b.writer()
	c := b.store(w, data)
	b.finish(w)
	for outdated, want := range map[bool]int{false: 1, true: 2} {
		looks := 0
		r := b.reader(func(cfg *ReaderConfig) {
			cfg.Rest = func() bool { return false }
			cfg.Places = func(kind seal.Kind, id seal.ChunkID) ([]index.Place, error) {
				places, err := b.index.Places(kind, id)
				if looks++; outdated && looks == 1 {
					places[0].Segment = ident.SumDagCBOR([]byte("gone"))
				}
				return places, err
			}
		})
		r.Expect(seal.ChunkID(c.Rows[:32]))
		if b.mustLoad(r, c, data); looks != want {
			t.Errorf("outdated %v: %d looks at the index", outdated, looks)
		}
	}
}
