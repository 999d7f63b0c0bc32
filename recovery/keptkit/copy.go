package keptkit

import (
	"slices"
	"strings"
	"unicode"

	"holdfast/internal/lazy"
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
	// A text without its line ends gives only the words, so the sentences for a store's disks are added.
	ownLines := kit.Text() + local.Kit{Entropy: kit.Entropy, Disks: []string{"/"}}.Text() + lastPart + firstInstructions
	own := spaced(ownLines)
	words := strings.Fields(kit.Entropy.Phrase())
	for line := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == '\n' || r == '\r' }) {
		line = strings.Trim(line, "> \t")
		if line != "" && !strings.Contains(own, spaced(line)) && !isField(line) {
			count += bytesBeside(withoutJoinedLines(line, ownLines), words)
		}
	}
	return count
}

func spaced(s string) string { return " " + strings.Join(strings.Fields(s), " ") + " " }

var (
	lostLineEnd = lazy.Regexp(`(\\r)?\\n|\\par\b|<br ?/?>`) // of JSON, RTF and HTML
	joinedField = lazy.Regexp(` (vault|network|name|bootstrap|pointer|disk|copy): \S+`)
)

// withoutJoinedLines takes a kit's lines out of one line, as a note or an export without line ends has them.
func withoutJoinedLines(line, ownLines string) string {
	const shortest = 20 // bytes of a line that no other text has by chance
	rest := spaced(lostLineEnd().ReplaceAllString(line, " "))
	before := len(rest)
	for own := range strings.Lines(ownLines) {
		if own = strings.TrimSpace(spaced(own)); len(own) >= shortest {
			rest = strings.Replace(rest, own, "", 1)
		}
	}
	if len(rest) == before {
		return line
	}
	return strings.TrimSpace(spaced(joinedField().ReplaceAllString(rest, "")))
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
