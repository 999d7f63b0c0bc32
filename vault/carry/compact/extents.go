package compact

import (
	"slices"
	"sort"
)

// extents are the bytes of one segment that counted chunks take, in their order. Neighbours are joined, so a segment
// costs memory for each of its gaps, and not for each chunk.
type extents []extent

type extent struct{ from, to uint32 }

// add reports whether a chunk is new. Chunks do not overlap, so one that begins inside an extent was added before.
func (e *extents) add(offset, size uint32) bool {
	all, to := *e, offset+max(size, 1)
	i := sort.Search(len(all), func(i int) bool { return all[i].to > offset })
	if i < len(all) && all[i].from <= offset {
		return false
	}
	follows, precedes := i > 0 && all[i-1].to == offset, i < len(all) && all[i].from <= to
	switch {
	case follows && precedes:
		all[i-1].to = all[i].to
		*e = slices.Delete(all, i, i+1)
	case follows:
		all[i-1].to = to
	case precedes:
		all[i].from = offset
	default:
		*e = slices.Insert(all, i, extent{offset, to})
	}
	return true
}
