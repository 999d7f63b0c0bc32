package catalog

import "slices"

// Undecided returns those of an unfiltered list that hosts, paths or tags leave out although they may match:
// they are closed, or have a TagDoubt.
func (cat *Catalog) Undecided(all []Snapshot, f Filter) (out []Snapshot, err error) {
	lanes, err := cat.lanesNamed(f.Devices)
	if err != nil {
		return nil, err
	}
	anyTags := f
	anyTags.Tags = nil
	for _, s := range all {
		named := slices.Contains(lanes, s.Link.Entry.Lane) || slices.Contains(lanes, s.Maker())
		if named && !f.matches(s) && (!s.Open || s.TagDoubt != nil && anyTags.matches(s)) {
			out = append(out, s)
		}
	}
	return out, nil
}
