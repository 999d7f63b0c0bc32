package snapshot

import (
	"slices"

	"holdfast/seal"
)

// Stretch is a run of nodes in a directory, named by the parts that have them.
type Stretch struct {
	parts    []seal.ChunkID
	from, to int // in the first part, and in the last
	last     []byte
}

// Bulk returns about how many bytes it takes.
func (s Stretch) Bulk() int { return 64 + len(s.parts)*len(seal.ChunkID{}) + len(s.last) }

// Mark returns a function that names what has been read since this call.
func (d *DirReader) Mark() func() Stretch {
	part, from := d.part, d.next
	return func() Stretch { return Stretch{slices.Clone(d.parts[part : d.part+1]), from, d.next, d.last} }
}

// Pass skips a stretch of any directory, and reports whether that is what came next.
func (d *DirReader) Pass(s Stretch) bool {
	ahead := d.parts[d.part:]
	if d.next != s.from || !slices.Equal(ahead[:min(len(ahead), len(s.parts))], s.parts) {
		return false
	}
	if len(s.parts) > 1 {
		d.part += len(s.parts) - 1
		d.nodes = nil
	}
	d.next, d.last = s.to, s.last
	return true
}
