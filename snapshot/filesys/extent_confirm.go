package filesys

import (
	"bytes"
	"io"

	"holdfast/snapshot"
)

// Holes are confirmed by blocks, a few of which are read at once.
const (
	holeBlock = 64 << 10
	HoleRead  = 16 * holeBlock
)

var zeroBlock [holeBlock]byte

// ConfirmHoles reads what are said to be holes between the pieces of a file of that size,
// and returns the pieces with all that is not zero there.
func ConfirmHoles(f io.ReaderAt, pairs []int64, size int64) ([]int64, error) {
	var e snapshot.Extents
	var end int64
	buf := make([]byte, HoleRead)
	check := func(to int64) error {
		for ; end < to; end += HoleRead {
			p := buf[:min(HoleRead, to-end)]
			n, err := f.ReadAt(p, end)
			if err != nil && err != io.EOF {
				return err
			}
			for at := 0; at < n; at += holeBlock {
				if block := p[at:min(at+holeBlock, n)]; !bytes.Equal(block, zeroBlock[:len(block)]) {
					e.Add(end+int64(at), int64(len(block)))
				}
			}
		}
		return nil
	}
	for i := 0; i < len(pairs); i += 2 {
		if err := check(pairs[i]); err != nil {
			return nil, err
		}
		e.Add(pairs[i], pairs[i+1])
		end = pairs[i] + pairs[i+1]
	}
	err := check(size)
	return e.Pairs(), err
}

// Describe reports whether the stamps are a node's. A system may show a ctime only to the backup's own call.
func (s Stamps) Describe(n *snapshot.Node) bool {
	hasSameCTime := s.ctime == n.CTime || s.ctime == snapshot.Time{}
	return hasSameCTime && s.mtime == n.MTime
}
