package main

import (
	"os"
	"slices"
	"strings"
)

// splitNamed separates a list's plain entries from those that a final slash makes count like arguments.
// The slash that "find DIR/" prints does not. It is told from a person's by the entries below it: all
// that DIR has, or any in a list with NUL bytes.
func splitNamed(list []string, nul bool) (plain, named []string) {
	slashed := func(path string) bool { return strings.HasSuffix(path, "/") }
	if !slices.ContainsFunc(list, slashed) {
		return list, nil
	}
	sorted := slices.Sorted(slices.Values(list))
	found := func(dir string) bool {
		if next, _ := slices.BinarySearch(sorted, dir+"\x00"); next == len(sorted) || !strings.HasPrefix(sorted[next], dir) {
			return false
		}
		return nul || listsAll(sorted, dir)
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

func listsAll(sorted []string, dir string) bool {
	entries, err := os.ReadDir(dir)
	return err == nil && !slices.ContainsFunc(entries, func(e os.DirEntry) bool { return !inSorted(sorted, dir+e.Name()) })
}

func inSorted(sorted []string, path string) bool {
	_, found := slices.BinarySearch(sorted, path)
	return found
}
