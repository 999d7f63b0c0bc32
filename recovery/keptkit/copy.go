package keptkit

import (
	"slices"
	"strings"
	"unicode"

	"holdfast/vault/local"
)

const (
	mostAddedLines = 10
	longestLine    = 500 // bytes; a longer line counts as several

	pageStart = "<!DOCTYPE html>"
	pageTitle = "<title>holdfast "
)

// isCopy reports whether a text is one of the three files that holdfast makes of a kit: its text, its page or its words.
//
// SPEC: A copy may have any line ends, and up to ten added lines.
func isCopy(text string, kit local.Kit) bool {
	if strings.HasPrefix(text, pageStart) && strings.Contains(text, pageTitle) {
		return true
	}
	own := linesOf(kit.Text() + lastPart + firstInstructions)
	words := strings.Fields(kit.Entropy.Phrase())
	added := 0
	for _, line := range linesOf(text) {
		if !slices.Contains(own, line) && !isField(line) && !hasOnly(line, words) {
			added += 1 + len(line)/longestLine
		}
	}
	return added <= mostAddedLines
}

// linesOf leaves out the empty ones.
func linesOf(text string) (lines []string) {
	for line := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == '\n' || r == '\r' }) {
		if trimmed := strings.TrimSpace(line); trimmed != "" {
			lines = append(lines, trimmed)
		}
	}
	return lines
}

// isField reports whether a line has a key of the kit's, and one word as its value.
func isField(line string) bool {
	key, value, _ := strings.Cut(line, ": ")
	return slices.Contains([]string{"vault", "network", "name", "bootstrap", "pointer"}, key) && !strings.Contains(value, " ")
}

// hasOnly reports whether a line has some of the words, and no other one.
func hasOnly(line string, words []string) bool {
	found := strings.FieldsFunc(strings.ToLower(line), func(r rune) bool { return !unicode.IsLetter(r) })
	return len(found) > 0 && !slices.ContainsFunc(found, func(word string) bool { return !slices.Contains(words, word) })
}
