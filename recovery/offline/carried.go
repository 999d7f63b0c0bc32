package offline

import (
	"cmp"
	"slices"
	"sort"

	"holdfast/snapshot"
)

// rankLane replaces the heights in a sorted lane by ranks, since orphans have no height. The original of a
// carried snapshot gets a rank of its own: if it is absent, it must not share that of an older backup.
func rankLane(lane []Snapshot) {
	type slot struct {
		position, original int64
		rank               *int64
	}
	var slots []slot
	orphans := orphanedOriginals(lane)
	for i := range lane {
		s := &lane[i]
		slots = append(slots, slot{int64(i + 1), 0, &s.Link.Entry.Height})
		if c := s.Info.Carried; c != nil && c.Height > 0 {
			ranked := *c
			s.Info.Carried = &ranked
			ranked.First = cmp.Or(orphans[[2]snapshot.Time{s.Info.Time, s.Info.End}], c.First)
			slots = append(slots, slot{s.originalIn(lane[:i+1]), c.Height, &ranked.Height})
		}
	}
	compare := func(a, b slot) int {
		return cmp.Or(cmp.Compare(a.position, b.position), cmp.Compare(a.original, b.original))
	}
	slices.SortFunc(slots, compare)
	for _, s := range slots {
		before, _ := slices.BinarySearchFunc(slots, s, compare)
		*s.rank = int64(before + 1)
	}
}

// orphanedOriginals returns the IDs of the complete backups without an entry, by the start and end that their
// replacements repeat. Those name the ID of the lost entry.
func orphanedOriginals(lane []Snapshot) map[[2]snapshot.Time]string {
	ids := map[[2]snapshot.Time]string{}
	for _, s := range lane {
		if s.Proof == NoEntry && !s.Abandoned && s.Info.Carried == nil && !s.Info.Partial {
			ids[[2]snapshot.Time{s.Info.Time, s.Info.End}] = s.ID()
		}
	}
	return ids
}

// carriedFollows returns which of some ascending heights, the first of them 0, a carried orphan follows.
// Its times are those of its original, so only its parent can put it into a gap.
func (v *Vault) carriedFollows(o orphan, heights []int64) int64 {
	if !o.info.Parent.Defined() {
		return 0
	}
	n := len(heights)
	if parent, known := v.entries[o.info.Parent]; known {
		n = sort.Search(n, func(i int) bool { return heights[i] > parent.Height })
	}
	return heights[n-1]
}

// originalIn returns the position of the last snapshot that is not newer than the original of s; 0 for none.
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
