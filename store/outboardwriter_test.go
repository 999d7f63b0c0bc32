package store

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"lukechampine.com/blake3/bao"
)

func TestOutboardWriterAgreesWithBao(t *testing.T) {
	for _, size := range []int{1, GroupSize - 1, GroupSize, GroupSize + 1, 2 * GroupSize, 5*GroupSize + 7, 8 * GroupSize} {
		payload := make([]byte, size)
		_, _ = rand.NewChaCha8([32]byte{}).Read(payload)
		want, wantHash := bao.EncodeBuf(payload, 4, true)
		for _, step := range []int{1000, GroupSize, 2*GroupSize + 1, size} {
			var w OutboardWriter
			for p := range slices.Chunk(payload, step) {
				_, _ = w.Write(p)
			}
			if got, hash := w.Outboard(); hash != wantHash || !bytes.Equal(got, want) {
				t.Errorf("%d bytes in writes of %d have another outboard", size, step)
			}
		}
	}
}
