package main

import (
	"slices"
	"strings"
)

// splitNamed separates a list's plain entries from those that a final slash makes count like arguments.
// The slash that "find DIR/ -print0" prints does not. In a list of lines it cannot be told from a
// person's, and following a link is the lesser harm.
func splitNamed(list []string, nul bool) (plain, named []string) {
	slashed := func(path string) bool { return strings.HasSuffix(path, "/") }
	if !slices.ContainsFunc(list, slashed) {
		return list, nil
	}
	sorted := slices.Sorted(slices.Values(list))
	found := func(dir string) bool {
		next, _ := slices.BinarySearch(sorted, dir+"\x00")
		return nul && next < len(sorted) && strings.HasPrefix(sorted[next], dir)
	}
	for _, path := range list {
		if slashed(path) && !found(path) {
			named = append(named, path)
		} else {
			plain = append(plain, path)
		}
	}
	return plain, named
}

func inSorted(sorted []string, path string) bool {
	_, found := slices.BinarySearch(sorted, path)
	return found
}
