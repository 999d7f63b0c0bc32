package seal

import (
	"slices"
	"strconv"
	"strings"
	"unicode"

	"holdfast/internal/lazy"
	"holdfast/internal/typed"
)

// word is one word of a text, whatever it is.
type word struct {
	text   string
	place  int  // in the list; -1 for a word that is not in it
	number int  // the one before it, as in "7. abandon"; 0 for none
	apart  bool // a bar or a tab stands between the number and the word
	first  bool
	last   bool // at an end of a line
}

type words []word

// cells are the parts of a text that stand for themselves: a line, or a part of one up to a
// colon, a bar or a tab.
var cells = lazy.Regexp(`[^\n\t|:=>]+[\n\t|:=>]?`)

// wordsOf splits a text at everything that is no letter.
func wordsOf(text string) words {
	list := strings.Fields(english)
	var out words
	label := 0 // the number before the colon, bar or tab that ended the last cell
	apart := false
	for _, line := range cells().FindAllString(strings.ToLower(typed.Plain(text)), -1) {
		number, begin := label, len(out)
		for _, part := range parts(line) {
			if n, err := strconv.Atoi(part); err == nil {
				number, apart = n, false
				continue
			}
			out = append(out, word{text: part, place: place(list, part), number: number, apart: apart, first: len(out) == begin})
			number = 0
		}
		colon := strings.HasSuffix(line, ":") || strings.HasSuffix(line, "=")
		apart = strings.HasSuffix(line, "|") || strings.HasSuffix(line, "\t")
		if label = 0; colon || apart {
			label = number
		}
		if len(out) == begin {
			continue
		}
		end := &out[len(out)-1]
		if end.last = true; colon && (label == 0 || end.number == 0) {
			end.place = -1 // a title, as "phrase:", but not the word in "1: swarm 2:"
		}
	}
	return out
}

// parts are the words and the numbers of a line.
func parts(line string) (out []string) {
	for field := range strings.FieldsFuncSeq(line, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }) {
		digits := strings.TrimLeft(field, "0123456789")
		if number := field[:len(field)-len(digits)]; number != "" {
			out = append(out, number)
		}
		if digits != "" {
			out = append(out, digits)
		}
	}
	return out
}

// place finds a word, or the first four letters of one: no two words share them.
func place(list []string, s string) int {
	i, found := slices.BinarySearch(list, s)
	if found || len(s) == 4 && i < len(list) && strings.HasPrefix(list[i], s) {
		return i
	}
	return -1
}

// readings returns all ways to read 24 words of the list out of a text: one after the
// other, with lines or words that are not in the list around them, and by their numbers.
// Where each word has one, the numbers alone say the order: a checksum of 8 bits would let
// another one pass now and then if a word is wrong.
func readings(all words) (out []reading) {
	// A number in a cell of its own may belong to a note, as in "Copy | 1 | shop".
	adjacent := slices.DeleteFunc(slices.Clone(all), func(w word) bool { return w.apart })
	numbered := slices.DeleteFunc(append(all.numbered(), adjacent.numbered()...), func(list words) bool {
		return slices.ContainsFunc(list, func(w word) bool { return w.place < 0 })
	})
	known := 0 // words of the list in a row
	for i, w := range all {
		if known++; w.place < 0 {
			known = 0
		}
		if known >= phraseWords && all.begins(i+1-phraseWords) && all.ends(i) {
			run := all[i+1-phraseWords : i+1]
			if len(numbered) == 0 || !run.reordered() {
				out = append(out, run.reading())
			}
		}
	}
	for _, list := range numbered {
		out = append(out, list.reading())
	}
	return out
}

// reordered reports whether each word has a number, and these give another order. That takes two
// numbers out of place: one alone is mistyped.
func (all words) reordered() bool {
	moved := 0
	for i, w := range all {
		if w.number == 0 {
			return false
		}
		if w.number != i+1 {
			moved++
		}
	}
	return moved > 1
}

func (all words) reading() (r reading) {
	for i, w := range all {
		r[i] = w.place
	}
	return r
}

func (all words) begins(i int) bool {
	return all[i].first || all[i].number != 0 || all[i-1].place < 0 || all[i-1].first && all[i-1].text == "phrase"
}

func (all words) ends(i int) bool {
	return all[i].last || all[i+1].number != 0 || all[i+1].place < 0
}

// numbered returns each set of words with the numbers 1 to 24, in that order. A set begins at its
// word 1 if it can: titles, dates and steps around it have numbers too.
func (all words) numbered() (out []words) {
	for i, w := range all {
		if w.number != 1 {
			continue
		}
		if list := all[i:].byNumber(); list != nil {
			out = append(out, list)
		}
	}
	if list := all.byNumber(); out == nil && list != nil {
		return []words{list}
	}
	return out
}

// byNumber reads until every number has a word, and prefers words of the list. It returns nil if a
// number is missing or has two of these, or if the numbers begin again.
func (all words) byNumber() words {
	out, missing := make(words, phraseWords), phraseWords
	for _, w := range all {
		if w.number < 1 || w.number > phraseWords {
			continue
		}
		switch at := &out[w.number-1]; {
		case at.text == "":
			*at = w
			missing--
		case w.number == 1 || at.place >= 0 && w.place >= 0:
			return nil
		case at.place < 0:
			*at = w
		}
		if missing == 0 {
			return out
		}
	}
	return nil
}
