package seal

import (
	"fmt"
	"strings"
)

// fault says what is wrong with words that are no phrase.
func (all words) fault() string {
	some := all.likely()
	if numbered := all.numbered(); numbered != nil {
		some = numbered[0]
	}
	if len(some) == 1 {
		return fmt.Sprintf("1 word instead of %d", phraseWords)
	}
	if len(some) != phraseWords {
		return fmt.Sprintf("%d words instead of %d", len(some), phraseWords)
	}
	var unknown []int
	for i, w := range some {
		if w.place < 0 {
			unknown = append(unknown, i)
		}
	}
	switch len(unknown) {
	case 0:
		return "wrong checksum: a word is wrong, or two have changed places" + some.repairs()
	case 1:
		i := unknown[0]
		return fmt.Sprintf("word %d is not in the list: %q%s", i+1, some[i].text, proposal(some.near(i, 1+len(some[i].text)/6)))
	}
	var each []string
	for _, i := range unknown {
		each = append(each, fmt.Sprintf("%d %q", i+1, some[i].text))
	}
	return fmt.Sprintf("%d words are not in the list: word %s", len(unknown), strings.Join(each[:min(len(each), 5)], ", "))
}

// likely returns the part of a text that was meant as the phrase: all of it if it has no
// more words than that; else 24 in a row of which most are in the list and those at both
// ends, or the longest row of words of the list.
func (all words) likely() words {
	if len(all) <= phraseWords {
		return all
	}
	var best, longest words
	most, from := phraseWords-4, 0
	for i, w := range all {
		if w.place < 0 {
			from = i + 1
		} else if i+1-from > len(longest) {
			longest = all[from : i+1]
		}
		if i+1 < phraseWords {
			continue
		}
		some := all[i+1-phraseWords : i+1]
		known := 0
		for _, w := range some {
			if w.place >= 0 {
				known++
			}
		}
		if known > most && some[0].place >= 0 && some[phraseWords-1].place >= 0 && all.begins(i+1-phraseWords) && all.ends(i) {
			best, most = some, known
		}
	}
	if best != nil {
		return best
	}
	return longest
}

// near returns the words of the list that are within so many mistakes of the one at i, and
// make the checksum fit. All others have to be in the list.
func (all words) near(i, mistakes int) (out []string) {
	r := all.reading()
	for n, w := range strings.Fields(english) {
		if r[i] = n; n != all[i].place && within(mistakes, all[i].text, w) {
			if _, ok := r.entropy(); ok {
				out = append(out, w)
			}
		}
	}
	return out
}

func proposal(near []string) string {
	if len(near) == 0 || len(near) > 3 {
		return ""
	}
	return fmt.Sprintf("; %s would fit: compare it with the paper", strings.Join(near, " or "))
}

// repairs names the few single mistakes that would explain a wrong checksum: one word for
// another that looks like it, or two neighbours in the wrong order.
func (all words) repairs() string {
	var out []string
	for i := range all {
		for _, w := range all.near(i, 1) {
			out = append(out, fmt.Sprintf("word %d may be %q", i+1, w))
		}
		if i == 0 || all[i].place == all[i-1].place {
			continue
		}
		r := all.reading()
		r[i-1], r[i] = r[i], r[i-1]
		if _, ok := r.entropy(); ok {
			out = append(out, fmt.Sprintf("words %d and %d may be swapped", i, i+1))
		}
	}
	if len(out) == 0 || len(out) > 3 {
		return ""
	}
	return "; " + strings.Join(out, ", or ") + ": compare with the paper"
}

// within reports whether one word becomes the other by at most so many letters that are
// wrong, missing, too many or exchanged.
func within(mistakes int, a, b string) bool {
	if len(a)-len(b) > mistakes || len(b)-len(a) > mistakes {
		return false
	}
	for a != "" && b != "" && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	if a == "" || b == "" || mistakes == 0 {
		return len(a)+len(b) <= mistakes
	}
	return within(mistakes-1, a[1:], b[1:]) || within(mistakes-1, a[1:], b) || within(mistakes-1, a, b[1:]) ||
		len(a) > 1 && len(b) > 1 && a[0] == b[1] && a[1] == b[0] && within(mistakes-1, a[2:], b[2:])
}
