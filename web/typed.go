package web

import (
	"path/filepath"
	"slices"
	"strings"

	"holdfast/internal/typed"
)

// This file holds how every field reads a path or an address.

// linesOf returns the lines that are not empty. Explorer copies a path with quotes.
func linesOf(text string) (all []string) {
	for line := range strings.Lines(text) {
		if line = strings.Trim(strings.TrimSpace(line), `"`); line != "" {
			all = append(all, line)
		}
	}
	return all
}

// pathsIn is typedPlace for each line of a text.
func pathsIn(text string) []string {
	all := linesOf(text)
	for i, line := range all {
		all[i] = typedPlace(line)
	}
	return all
}

// typedPlace reads a path or an address. It may have quotes, begin with ~ as in a shell, or be a whole line of the kit.
func typedPlace(text string) string {
	text = strings.TrimSpace(text)
	if lines := typed.Fields(text, "bootstrap", "pointer", "disk", "copy"); len(lines) == 1 && len(lines[0].Rest) == 1 {
		text = lines[0].Value()
	}
	return typed.WithHome(strings.Trim(text, `"`))
}

func hasRelative(paths []string) bool {
	return slices.ContainsFunc(paths, func(path string) bool { return !filepath.IsAbs(path) })
}
