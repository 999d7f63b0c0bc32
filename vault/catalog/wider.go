package catalog

import (
	"fmt"
	"slices"
)

// wider returns the snapshots of other jobs on the sources of the newest ones, where they left out less. Jobs
// are told apart by their tags. Of those with the same exclusions only the last is returned.
func wider(all []Snapshot) (out []Snapshot) {
	type variant struct {
		source     sourceKey
		exclusions string
	}
	newest, seen := newestOfEach(all), map[variant]bool{}
	for _, snap := range slices.Backward(InOrder(all)) {
		last := newest[snap.sourceKey()]
		if !snap.Open || snap.Info.Partial || snap.Info.Omitted == nil || slices.Equal(snap.Info.Tags, last.Info.Tags) || snap.Original() == last.Original() {
			continue
		}
		own := snap.exclusions()
		lacks := func(rule string) bool { _, has := slices.BinarySearch(own, rule); return !has }
		v := variant{snap.sourceKey(), fmt.Sprint(snap.Info.Omitted.Exclude, snap.Info.Omitted.IExclude, snap.Info.Omitted.Markers)}
		if !seen[v] && slices.ContainsFunc(last.exclusions(), lacks) {
			out = append(out, snap)
		}
		seen[v] = true
	}
	return out
}

// exclusions returns the patterns, markers and paths that a backup left out, sorted.
func (s Snapshot) exclusions() []string {
	o := s.Info.Omitted
	if o == nil {
		return nil
	}
	return slices.Sorted(slices.Values(Texts(slices.Concat(o.Exclude, o.IExclude, o.Markers, o.Paths))))
}
