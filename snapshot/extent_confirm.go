package snapshot

import (
	"bytes"
	"io"
)

// Holes are confirmed by blocks, a few of which are read at once.
const (
	holeBlock = 64 << 10
	holeRead  = 16 * holeBlock
)

var zeroBlock [holeBlock]byte

// confirmHoles reads what are said to be holes between the pieces of a file of that size,
// and returns the pieces with all that is not zero there.
func confirmHoles(f io.ReaderAt, pairs []int64, size int64) ([]int64, error) {
	var e extents
	var end int64
	buf := make([]byte, holeRead)
	check := func(to int64) error {
		for ; end < to; end += holeRead {
			p := buf[:min(holeRead, to-end)]
			n, err := f.ReadAt(p, end)
			if err != nil && err != io.EOF {
				return err
			}
			for at := 0; at < n; at += holeBlock {
				if block := p[at:min(at+holeBlock, n)]; !bytes.Equal(block, zeroBlock[:len(block)]) {
					e.add(end+int64(at), int64(len(block)))
				}
			}
		}
		return nil
	}
	for i := 0; i < len(pairs); i += 2 {
		if err := check(pairs[i]); err != nil {
			return nil, err
		}
		e.add(pairs[i], pairs[i+1])
		end = pairs[i] + pairs[i+1]
	}
	err := check(size)
	return e.pairs, err
}
