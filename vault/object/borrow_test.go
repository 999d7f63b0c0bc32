package object

import (
	"testing"

	"holdfast/erasure"
	"holdfast/seal"
)

func TestVerifyTrustsNothing(t *testing.T) {
	b := newBed(t, erasure.Code{K: 2, N: 4}, 0)
	w := b.writer()
	id := seal.ChunkID(b.store(w, []byte("a sale")).Rows[:32])
	b.finish(w)
	want, _ := b.index.Own(seal.KindData, id, b.own)
	chunks, err := b.reader().Verify(t.Context(), want.Segment, int64(want.Sealed))
	if got := chunks[id]; err != nil || got.Row != want.Row || got.Header != want.Header {
		t.Errorf("found %+v, want %+v: %v", got, want, err)
	}
	otherNames := func(c *ReaderConfig) { c.Keys = seal.Keys{} }
	otherRecipient := func(c *ReaderConfig) { c.Identities = []seal.Identity{b.lane} }
	for name, change := range map[string]func(*ReaderConfig){"falsely named chunks": otherNames, "sealed to another key": otherRecipient} {
		if _, err := b.reader(change).Verify(t.Context(), want.Segment, int64(want.Sealed)); err == nil {
			t.Errorf("%s: it passes", name)
		}
	}
	_, err = b.reader().Verify(t.Context(), b.keep(illCoded(t, b.code, 1<<20)), 1<<20)
	wantErr(t, err, ErrIllCoded)
}
