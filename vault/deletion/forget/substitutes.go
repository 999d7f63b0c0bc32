package forget

import (
	"slices"

	"holdfast/snapshot/retention"
)

// spareSubstitutes postpones the snapshots that the policy would keep if the contested requests were carried out.
// So the rules hold however those requests end.
func (c *Choice) spareSubstitutes(p retention.Policy) {
	doomed := map[string]bool{}
	for _, k := range c.Contested {
		for _, id := range c.Spares(k) {
			doomed[id] = true
		}
	}
	if len(doomed) == 0 {
		return
	}
	left := slices.DeleteFunc(slices.Clone(c.listed), func(s retention.Snapshot) bool { return doomed[s.ID] })
	needed := map[string]bool{}
	for _, g := range p.Groups(left) {
		for _, d := range g.Decisions {
			needed[d.ID] = d.Stays()
		}
	}
	for _, snap := range c.Unasked() {
		if needed[snap.ID()] {
			c.Later[snap.Link.CID] = Wait{Why: "it replaces a kept snapshot whose deletion is requested"}
		}
	}
}
