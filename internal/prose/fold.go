package prose

import (
	"slices"
	"strings"
	"time"
)

// Fold breaks a line between words so that it fits a width, and begins each further line with hang. The
// line's own spacing stays. A command that it suggests is never broken, since a person will copy it. A width
// of 0 leaves the line alone.
func Fold(line, hang string, width int) []string {
	if width <= 0 || Columns(line) <= width {
		return []string{line}
	}
	text := strings.TrimLeft(line, " ")
	words := unbreakable(text)
	words[0] = line[:len(line)-len(text)] + words[0]
	return fill(words, hang, width)
}

// Wrap is Fold for a paragraph. It drops the text's own spacing and line ends, and breaks commands too. A width of 0, as
// serial consoles and containers report it, leaves the text alone.
func Wrap(text string, width int) string {
	if width <= 0 {
		return text
	}
	words := strings.Fields(text)
	if len(words) == 0 {
		return ""
	}
	return strings.Join(fill(words, "", width), "\n")
}

// fill puts as many words on each line as fit. There is at least one.
func fill(words []string, hang string, width int) []string {
	lines := []string{words[0]}
	for _, word := range words[1:] {
		last := &lines[len(lines)-1]
		if word == "" || Columns(*last)+1+Columns(word) <= width {
			*last += " " + word
			continue
		}
		*last = strings.TrimRight(*last, " ")
		lines = append(lines, hang+word)
	}
	return lines
}

// unbreakable splits a line at each blank that is inside neither a command nor a date with its time.
func unbreakable(line string) (words []string) {
	inCommand, before := false, ""
	for word := range strings.SplitSeq(line, " ") {
		if _, notDate := time.Parse(time.DateOnly, before); inCommand || notDate == nil && strings.Index(word, ":") == 2 {
			words[len(words)-1] += " " + word
		} else {
			words = append(words, word)
		}
		// After a label such as "hint:", the name may also begin a sentence.
		introduced := strings.HasSuffix(before, ":") && len(words) > 2 || slices.Contains([]string{"next:", "then", "with"}, before)
		inCommand = (inCommand || word == "holdfast" && introduced) && strings.TrimRight(word, ";,.") == word
		before = word
	}
	return words
}
