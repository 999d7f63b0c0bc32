package news

import "slices"

// Merge adds to the news of one look those that only another has found, or found open.
func Merge(first, other []News) []News {
	all, at := slices.Clone(first), make(map[string]int, len(first))
	for i, n := range all {
		at[n.ID] = i
	}
	for _, n := range other {
		if i, found := at[n.ID]; !found {
			all = append(all, n)
		} else if n.Open && !all[i].Open {
			all[i] = n
		}
	}
	return all
}
