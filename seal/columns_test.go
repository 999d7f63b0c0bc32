package seal

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"
)

// inColumns lays words out as the printed kit does: numbered down three columns.
func inColumns(words []string, cell string) string {
	var b strings.Builder
	for row := range 8 {
		for i := row; i < len(words); i += 8 {
			fmt.Fprintf(&b, cell, i+1, words[i])
		}
		b.WriteString("\n")
	}
	return b.String()
}

func TestColumnsAmongNotes(t *testing.T) {
	e := Entropy(sha256.Sum256([]byte("columns")))
	for _, cell := range []string{"%d %s  ", "%d: %s ", "%d\t%s\t", "%d.\t%s ", "| %d | %s "} {
		for _, page := range []string{"%s", "The 24 words\n%s", "1 March 2026\n%s", "24 March\n%s", "%swritten 10 December", "%sSteps\n1. Install it\n2. Type the words"} {
			words := strings.Fields(e.Phrase())
			if got, err := ParsePhrase(fmt.Sprintf(page, inColumns(words, cell))); err != nil || got != e {
				t.Errorf("%q in %q: %v", cell, page, err)
			}
			words[9] = "hovdfast"
			if _, err := ParsePhrase(fmt.Sprintf(page, inColumns(words, cell))); err == nil || !strings.Contains(err.Error(), "word 10 is") {
				t.Errorf("%q in %q, with a wrong word: %v", cell, page, err)
			}
		}
	}
}

func TestTwoNumberedPhrasesAreRefused(t *testing.T) {
	text := inColumns(strings.Fields(Entropy{1}.Phrase()), "%d %s ") + inColumns(strings.Fields(Entropy{2}.Phrase()), "%d %s ")
	if _, err := ParsePhrase(text); err == nil || !strings.Contains(err.Error(), "2 ways") {
		t.Errorf("got %v", err)
	}
}

func TestWrongNumberBelowTitle(t *testing.T) {
	e, text := Entropy{1}, "The 24 words\n"
	for i, word := range strings.Fields(e.Phrase()) {
		text += fmt.Sprintf("%d. %s\n", i+1, word)
	}
	if got, err := ParsePhrase(strings.Replace(text, "24.", "25.", 1)); err != nil || got != e {
		t.Errorf("got %v", err)
	}
}

func TestRightToLeftBesideTableOfNotes(t *testing.T) {
	e := Entropy(sha256.Sum256([]byte("columns")))
	words := strings.Fields(e.Phrase())
	for _, columns := range []int{2, 3} {
		var b strings.Builder
		for row := 0; row < len(words); row += columns {
			for n := row + columns; n > row; n-- {
				fmt.Fprintf(&b, "%d. %s\t", n, words[n-1])
			}
			b.WriteString("\n")
		}
		for _, page := range []string{"Copy | 1 | shop\n%s", "%sCopy\t2\tsafe"} {
			if got, err := ParsePhrase(fmt.Sprintf(page, b.String())); err != nil || got != e {
				t.Errorf("%d columns in %q: %v", columns, page, err)
			}
		}
	}
}

// A date may supply the number that was mistyped, and now and then its month fits the checksum.
func TestDateNeverReplacesWord(t *testing.T) {
	for seed, fits := range map[int]bool{0: false, 261: true} {
		e, text := Entropy(sha256.Sum256(fmt.Append(nil, seed))), ""
		for i, word := range strings.Fields(e.Phrase()) {
			text += fmt.Sprintf("| %d | %s |\n", i+1, word)
		}
		got, err := ParsePhrase(strings.Replace(text, "24", "25", 1) + "24 March")
		if fits && (err == nil || !strings.Contains(err.Error(), "2 ways")) || !fits && got != e {
			t.Errorf("seed %d: right key %v, error %v", seed, got == e, err)
		}
	}
}
