package pieces

import (
	"crypto/sha3"
	"encoding/binary"
	"iter"
	"math"
)

// This file holds the rule of where a chunk is cut into pieces.

const (
	// hashWindow is how many bytes the rolling hash depends on.
	hashWindow = 64
	// longestPiece bounds the pieces of a dump, as a multiple of their usual size. Every piece is shorter than chunker.MinSize.
	longestPiece = 3
)

// Cutter cuts the chunks of one database.
type Cutter struct {
	page int
	gear *[256]uint64 // of the rolling hash; nil for SQLite
}

// NewCutter returns the Cutter for a kind of database. The key is the vault's chunker key, so that the lengths of a
// dump's pieces cannot be predicted from its content.
func NewCutter(kind Kind, key [32]byte) Cutter {
	if kind.page > 0 {
		return Cutter{page: kind.page}
	}
	gear := new([256]uint64)
	random := sha3.SumSHAKE256(append([]byte("holdfast/pieces"), key[:]...), 8*len(gear))
	for i := range gear {
		gear[i] = binary.LittleEndian.Uint64(random[8*i:])
	}
	return Cutter{gear: gear}
}

// Cut returns the pieces of a chunk that begins at an offset of its file. Size is that of a Note.
//
// SPEC: SQLite is cut at its pages, and a dump by its content.
func (c Cutter) Cut(chunk []byte, offset int64, size int) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for len(chunk) > 0 {
			n := c.first(chunk, offset, size)
			if !yield(chunk[:n]) {
				return
			}
			chunk, offset = chunk[n:], offset+int64(n)
		}
	}
}

// first returns the length of the first piece.
func (c Cutter) first(p []byte, offset int64, size int) int {
	if c.gear == nil {
		size = max(size, c.page)
		return min(len(p), size-int(offset%int64(size)))
	}
	shortest, longest := size/2, min(len(p), longestPiece*size)
	threshold := math.MaxUint64 / uint64(size-shortest)
	var hash uint64
	for i := shortest - hashWindow; i < longest; i++ {
		hash = hash<<1 + c.gear[p[i]]
		if i >= shortest && hash < threshold {
			return i + 1
		}
	}
	return longest
}
