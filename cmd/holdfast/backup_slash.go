package main

import (
	"os"
	"slices"
	"strings"
)

// withoutNamed returns a list's entries without those that a final slash makes count like arguments.
// The slash that "find DIR/" prints does not. It is told from a person's by the entries below it: all
// that DIR has, or any in a list with NUL bytes.
func withoutNamed(list []string, nul bool) []string {
	slashed := func(path string) bool { return strings.HasSuffix(path, "/") }
	if !slices.ContainsFunc(list, slashed) {
		return list
	}
	sorted := slices.Sorted(slices.Values(list))
	found := func(dir string) bool {
		if next, _ := slices.BinarySearch(sorted, dir+"\x00"); next == len(sorted) || !strings.HasPrefix(sorted[next], dir) {
			return false
		}
		return nul || listsAll(sorted, dir)
	}
	return slices.DeleteFunc(slices.Clone(list), func(path string) bool { return slashed(path) && !found(path) })
}

func listsAll(sorted []string, dir string) bool {
	entries, err := os.ReadDir(dir)
	return err == nil && !slices.ContainsFunc(entries, func(e os.DirEntry) bool {
		_, listed := slices.BinarySearch(sorted, dir+e.Name())
		return !listed
	})
}
