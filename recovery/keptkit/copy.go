package keptkit

import (
	"slices"
	"strings"
	"unicode"

	"holdfast/internal/typed"
	"holdfast/vault/local"
)

const (
	// mostOtherBytes is how much other text a file with the words may have, and still stay out of backups.
	mostOtherBytes = 500

	pageStart = "<!DOCTYPE html>"
	pageTitle = "<title>holdfast "
)

// otherBytes counts what a text has besides a kit. That is 0 for the three files that holdfast makes: the kit's text,
// its page and its words. They may have any line ends, and a mail program may have wrapped and quoted the lines.
func otherBytes(text string, kit local.Kit) (count int) {
	if strings.HasPrefix(text, pageStart) && strings.Contains(text, pageTitle) {
		return 0
	}
	spaced := func(s string) string { return " " + strings.Join(strings.Fields(s), " ") + " " }
	own := spaced(kit.Text() + lastPart + firstInstructions)
	words := strings.Fields(kit.Entropy.Phrase())
	for line := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == '\n' || r == '\r' }) {
		line = strings.Trim(line, "> \t")
		if line != "" && !strings.Contains(own, spaced(line)) && !isField(line) {
			count += bytesBeside(line, words)
		}
	}
	return count
}

// HasOtherText reports whether a file holds a kit, and something else that its owner may need.
func HasOtherText(file string) bool {
	kit, text, err := read(file)
	return err == nil && otherBytes(typed.Text([]byte(text)), kit) > 0
}

// isField reports whether a line has a key of the kit's, and one word as its value.
func isField(line string) bool {
	key, value, _ := strings.Cut(line, ": ")
	return slices.Contains([]string{"vault", "network", "name", "bootstrap", "pointer"}, key) && !strings.Contains(value, " ")
}

// bytesBeside counts the bytes of a line that are not among the words, nor their numbers and separators.
func bytesBeside(line string, words []string) int {
	const mostBetween = len("; 24. ")
	found := strings.FieldsFunc(strings.ToLower(line), func(r rune) bool { return !unicode.IsLetter(r) })
	own := slices.DeleteFunc(slices.Clone(found), func(word string) bool { return !slices.Contains(words, word) })
	count := len(line) - len(strings.Join(own, ""))
	if len(own) == len(found) && count <= mostBetween*len(own) {
		return 0
	}
	return count - max(len(own)-1, 0)
}
