package keep

// withReplaced has judge decide on the snapshots that are not replaced, and returns decisions for all,
// in the same order. A checkpoint replaces no complete snapshot, and no device another one's.
func withReplaced(newestFirst []Snapshot, judge func([]Snapshot) []Decision) []Decision {
	type slot struct {
		device, list, original string
		partial                bool
	}
	out, taken := make([]Decision, len(newestFirst)), map[slot]bool{}
	var current []Snapshot
	var places []int
	for i, s := range newestFirst {
		out[i].Snapshot = s
		if at := (slot{s.Device, s.List, s.Original, s.Partial}); s.Original == "" || !taken[at] {
			taken[at], current, places = true, append(current, s), append(places, i)
		}
	}
	for i, d := range judge(current) {
		out[places[i]] = d
	}
	keepRevoked(out)
	return out
}
