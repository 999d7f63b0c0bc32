package ledgerrpc

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"holdfast/p2p/rpc"
)

func TestACompressedAnswerHasExactlyItsLengths(t *testing.T) {
	parts := [][]byte{bytes.Repeat([]byte("vote"), 1000), {}, []byte("entry")}
	sent, plain := compress(parts)
	if got, err := expand(sent[0], plain); err != nil || !slices.EqualFunc(got, parts, bytes.Equal) || len(sent[0]) > 100 {
		t.Fatalf("%d bytes give %d parts: %v", len(sent[0]), len(got), err)
	}
	for _, claimed := range []uint64{sum(plain) - 1, sum(plain) + 1, mostPlain + 1} {
		if _, err := expand(sent[0], []uint64{claimed}); !errors.Is(err, rpc.ErrProtocol) {
			t.Errorf("a claim of %d bytes: %v", claimed, err)
		}
	}
}

func FuzzExpand(f *testing.F) {
	sent, _ := compress([][]byte{bytes.Repeat([]byte("vote"), 1000)})
	f.Add(sent[0], uint16(3000), uint16(1000))
	f.Fuzz(func(t *testing.T, frame []byte, first, second uint16) {
		plain := []uint64{uint64(first), uint64(second)}
		if parts, err := expand(frame, plain); err == nil && !slices.Equal(rpc.Lengths(parts), plain) {
			t.Errorf("parts of %v bytes, want %v", rpc.Lengths(parts), plain)
		}
	})
}
