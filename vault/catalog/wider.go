package catalog

import (
	"fmt"
	"slices"
	"strings"
)

// wider returns the snapshots of other jobs on the sources of the newest ones, where they left out less. Jobs
// are told apart by their tags. Of those with the same job and exclusions only the last is returned.
func wider(all []Snapshot) (out []Snapshot) {
	type variant struct {
		source          sourceKey
		job, exclusions string
	}
	newest, seen := newestOfEach(all), map[variant]bool{}
	for _, snap := range slices.Backward(InOrder(all)) {
		last := newest[snap.sourceKey()]
		if !snap.Open || snap.Info.Partial || snap.Info.Omitted == nil || slices.Equal(snap.Info.Tags, last.Info.Tags) || snap.Original() == last.Original() {
			continue
		}
		own := snap.exclusions()
		lacks := func(rule string) bool { _, has := slices.BinarySearch(own, rule); return !has }
		v := variant{snap.sourceKey(), snap.job(), fmt.Sprint(snap.Info.Omitted.Exclude, snap.Info.Omitted.IExclude, snap.Info.Omitted.Markers, snap.Info.Omitted.IgnoreName)}
		if !seen[v] && slices.ContainsFunc(last.exclusions(), lacks) {
			out = append(out, snap)
		}
		seen[v] = true
	}
	return out
}

// OfAnotherJob reports whether one of Wider was made by a job other than that of its source's newest snapshot.
// A backup by hand is not: no keep rule of a job ever removes it, so it would fail every recovery.
func (h AllHosts) OfAnotherJob(snap Snapshot) bool {
	job, source := snap.job(), snap.sourceKey()
	return job != "" && !slices.ContainsFunc(h.newest, func(last Snapshot) bool { return last.job() == job && last.sourceKey() == source })
}

// job returns the tag that package jobs gives to its snapshots; it is empty for others.
func (s Snapshot) job() string {
	for _, tag := range s.Info.Tags {
		if strings.HasPrefix(tag, "job:") {
			return tag
		}
	}
	return ""
}

// exclusions returns the patterns, markers, paths and name of ignore files by which a backup left something out, sorted.
func (s Snapshot) exclusions() []string {
	o := s.Info.Omitted
	if o == nil {
		return nil
	}
	keys := Texts(o.Keys)
	paths := slices.DeleteFunc(Texts(o.Paths), func(path string) bool { return slices.Contains(keys, path) })
	rules := append(Texts(slices.Concat(o.Exclude, o.IExclude, o.Markers)), paths...)
	if len(o.IgnoreFiles) > 0 {
		rules = append(rules, "\x00"+string(o.IgnoreName)) // unlike any pattern
	}
	return slices.Sorted(slices.Values(rules))
}
