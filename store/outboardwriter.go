package store

// OutboardWriter makes the outboard of a payload whose size is not known in advance. It keeps one group of the
// payload, and 32 bytes for each earlier one. The zero value is ready for use.
type OutboardWriter struct {
	hashes [][8]uint32     // of the groups before the last
	last   [GroupSize]byte // hashed only when more follows, since it may be the root
	size   int64
}

// Write adds to the payload. It never fails.
func (w *OutboardWriter) Write(p []byte) (int, error) {
	for rest := p; len(rest) > 0; {
		pos := int64(len(w.hashes)) * GroupSize
		switch have := w.size - pos; {
		case have == GroupSize:
			w.hashes = append(w.hashes, groupHash(&w.last, pos, GroupSize, 0))
		case have == 0 && len(rest) > GroupSize:
			w.hashes = append(w.hashes, groupHash((*[GroupSize]byte)(rest), pos, GroupSize, 0))
			rest, w.size = rest[GroupSize:], w.size+GroupSize
		default:
			n := copy(w.last[have:], rest)
			rest, w.size = rest[n:], w.size+int64(n)
		}
	}
	return len(p), nil
}

// Outboard returns what MakeOutboard makes of the bytes so far, which are at least one.
func (w *OutboardWriter) Outboard() (outboard []byte, hash [32]byte) {
	outboard = make([]byte, OutboardSize(w.size))
	hash, _ = makeOutboard(outboard, w.size, func(pos, n int64, flags uint32) ([8]uint32, error) {
		if pos+n == w.size {
			return groupHash(&w.last, pos, n, flags), nil
		}
		return w.hashes[pos/GroupSize], nil
	})
	return outboard, hash
}
