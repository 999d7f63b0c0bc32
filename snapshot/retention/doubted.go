package retention

import "slices"

// withDoubted returns decisions in the order of the snapshots, and keeps those that wait for a person. These get no
// Term for that, and so no hold. Judge does not see the foreign ones.
//
// SPEC: Until it is accepted, such a snapshot counts for no keep rule and gets no hold.
func withDoubted(all []Snapshot, judge func([]Snapshot) []Decision) []Decision {
	judged := judge(slices.DeleteFunc(slices.Clone(all), func(s Snapshot) bool { return s.Foreign }))
	out := make([]Decision, len(all))
	for i, s := range all {
		if s.Foreign {
			out[i] = Decision{Snapshot: s, Reasons: []string{"made elsewhere with this machine's key"}}
			continue
		}
		if out[i], judged = judged[0], judged[1:]; s.BeforeLoss {
			out[i].because("the last before a sudden loss")
		}
		if s.AfterLoss && !out[i].Stays() {
			out[i].because("it records a sudden loss")
		}
	}
	return out
}
