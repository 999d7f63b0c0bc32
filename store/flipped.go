package store

import "lukechampine.com/blake3/guts"

// Unflip corrects a group in which exactly one bit is wrong, by trying every bit, those of the byte
// at first before the others. It returns the offset of the corrected byte; if no bit helps, p is
// unchanged. A full group takes a few tenths of a second.
func (g GroupProof) Unflip(p []byte, first int) (at int, ok bool) {
	if !g.known {
		return 0, false
	}
	t := newChunkTree(p, uint64(g.pos/guts.ChunkSize), g.flags)
	for i := range p {
		at = (first + i) % len(p)
		for bit := range 8 {
			p[at] ^= 1 << bit
			if t.hashWith(at) == g.cv {
				return at, true
			}
			p[at] ^= 1 << bit
		}
	}
	return 0, false
}

// chunkTree is BLAKE3's tree within one group. It keeps the hashes of the unchanged bytes, so that a
// trial costs one chunk of 1 KiB and the nodes above it.
type chunkTree struct {
	data        []byte
	counter     uint64 // of the first chunk
	flags       uint32
	cv          [8]uint32
	left, right *chunkTree // nil for a chunk
}

func newChunkTree(data []byte, counter uint64, flags uint32) *chunkTree {
	t := &chunkTree{data: data, counter: counter, flags: flags}
	if len(data) > guts.ChunkSize {
		half := guts.ChunkSize
		for half*2 < len(data) {
			half *= 2
		}
		t.left = newChunkTree(data[:half], counter, 0)
		t.right = newChunkTree(data[half:], counter+uint64(half/guts.ChunkSize), 0)
	}
	t.cv = t.hashWith(0)
	return t
}

// hashWith returns the hash after a change of the byte at an offset.
func (t *chunkTree) hashWith(changed int) [8]uint32 {
	if t.left == nil {
		node := guts.CompressSlice(t.data, &guts.IV, t.counter, 0)
		node.Flags |= t.flags
		return guts.ChainingValue(node)
	}
	left, right := t.left.cv, t.right.cv
	if half := len(t.left.data); changed < half {
		left = t.left.hashWith(changed)
	} else {
		right = t.right.hashWith(changed - half)
	}
	return guts.ChainingValue(guts.ParentNode(left, right, &guts.IV, t.flags))
}
