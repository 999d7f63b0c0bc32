package retention

import "slices"

// slot is what a snapshot shares with its replacements. A checkpoint replaces no complete snapshot, and no
// device another one's.
type slot struct {
	device, list, original string
	partial                bool
	alone                  int // tells apart snapshots without an Original
}

// withReplaced returns decisions in the order of the snapshots. A replacement may be unverified, or differ from
// its original, so judge sees the last version of each slot, and then the first. If either stays, all versions do.
func withReplaced(newestFirst []Snapshot, judge func([]Snapshot) []Decision) []Decision {
	out, slots, versions := make([]Decision, len(newestFirst)), make([]slot, len(newestFirst)), map[slot][]int{}
	for i, s := range newestFirst {
		at := slot{device: s.Device, list: s.List, original: s.Original, partial: s.Partial}
		if s.Original == "" {
			at.alone = i
		}
		out[i].Snapshot, slots[i], versions[at] = s, at, append(versions[at], i)
	}
	judgeBy := func(pick func([]int) int) {
		var picked []Snapshot
		var places [][]int
		for i, at := range slots {
			if pick(versions[at]) == i {
				picked, places = append(picked, newestFirst[i]), append(places, versions[at])
			}
		}
		for n, d := range judge(picked) {
			for _, i := range places[n] {
				out[i].Term = out[i].Term.or(d.Term)
				if !out[i].Stays() {
					out[i].Reasons = slices.Clone(d.Reasons)
				}
			}
		}
	}
	judgeBy(func(places []int) int { return places[0] })
	if len(versions) < len(out) {
		judgeBy(func(places []int) int { return places[len(places)-1] })
	}
	keepSameTime(out)
	keepRevoked(out)
	keepBases(out)
	return out
}
