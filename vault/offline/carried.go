package offline

import "sort"

// rankOriginals replaces the height that each carried snapshot names by a rank in the sorted lane, since it is
// compared with ranks. Failed backups and absent entries make the two differ.
func rankOriginals(lane []Snapshot) {
	for i := range lane {
		if c := lane[i].Info.Carried; c != nil && c.Height > 0 {
			ranked := *c
			ranked.Height = lane[i].originalIn(lane[:i+1])
			lane[i].Info.Carried = &ranked
		}
	}
}

// originalIn returns the rank of the last snapshot that is not newer than the original of s; 0 for none.
// Snapshots without an entry are compared by the device's clock: s repeats the end of its original.
func (s Snapshot) originalIn(lane []Snapshot) int64 {
	height, end := s.Info.Carried.Height, s.Info.End.Time()
	rank := sort.Search(len(lane), func(i int) bool { return lane[i].after > height })
	for ; rank > 0; rank-- {
		if at := &lane[rank-1]; at.Proof != NoEntry || at.after < height && !at.Link.Time.After(end) {
			break
		}
	}
	return int64(rank)
}
