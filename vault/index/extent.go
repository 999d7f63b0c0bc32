package index

import (
	"slices"
	"sync/atomic"

	"holdfast/internal/system/mapped"
)

// extent is the offset and the length of a record in the file, or zero while they are not known.
type extent struct{ packed atomic.Uint64 }

const lengthBits = 16

// getFixed reads past the mapping. A long file is given back from memory again and again, so a look
// through the mapping costs a page fault, which takes ten times as long as a read.
func (t *boltTx) getFixed(table, key string, at *extent) []byte {
	if t.file == nil {
		return t.get(table, key)
	}
	if packed := at.packed.Load(); packed != 0 {
		length := int(packed & (1<<lengthBits - 1))
		t.read = slices.Grow(t.read[:0], length)[:length]
		if _, err := t.file.ReadAt(t.read, int64(packed>>lengthBits)); err == nil {
			return t.read
		}
	}
	p := t.get(table, key)
	if offset, ok := mapped.Offset(t.t, p); ok && len(p) < 1<<lengthBits {
		at.packed.Store(uint64(offset)<<lengthBits | uint64(len(p)))
	}
	return p
}
