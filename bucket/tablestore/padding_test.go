package tablestore_test

import (
	"slices"
	"testing"
	"time"

	"holdfast/bucket/journal"
	"holdfast/bucket/tablestore/memvault"
)

// lengthsAtHolder stores an object in a new vault, and returns the lengths of records that a holder can read.
func lengthsAtHolder(t *testing.T, content []byte) (lengths []uint32) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1), objects{"known": content}
		if err := g.tryPut("known", content); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		for _, row := range v.Nodes[0].Uncovered() {
			for offset := uint32(0); int(offset) < len(row); {
				h, err := journal.ParseHeader(row[offset:])
				if err != nil {
					t.Fatal(err)
				}
				lengths, offset = append(lengths, h.Sealed), h.Next().Offset
			}
		}
		g.commit()
		g.kill()
		o.areIn(t, start(t, v, 1))
	})
	return lengths
}

func TestHoldersSeeNoExactLengthOfALargeObject(t *testing.T) {
	withZeros := func(zeros int) []byte {
		p := noise(6 << 20)
		for chunk := range slices.Chunk(p, 1<<20) {
			clear(chunk[:zeros])
		}
		return p
	}
	one, other := lengthsAtHolder(t, withZeros(100_000)), lengthsAtHolder(t, withZeros(100_500))
	if !slices.Equal(one, other) || slices.Max(one) < 4<<20 {
		t.Errorf("two objects that compress almost alike have records of %v and %v bytes", one, other)
	}
}
