package seal

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestPhraseIsFoundAtEveryOffset(t *testing.T) {
	// The second has the shortest words that the list allows, but for its last one.
	var short reading
	for i := range short {
		short[i] = slices.Index(strings.Fields(english), "act")
	}
	dense, _ := short.entropy()
	for _, e := range []Entropy{{1, 2, 3}, dense} {
		var numbered strings.Builder
		for i, word := range strings.Fields(e.Phrase()) {
			fmt.Fprintf(&numbered, "%d. %s\r\n", i+1, strings.ToUpper(word))
		}
		for _, filler := range []string{"xq ", "about the ", "0", "q"} {
			for offset := range 2 * probeEvery {
				before := strings.Repeat(filler, 2*probeEvery)[:offset]
				for _, phrase := range []string{e.Phrase(), numbered.String()} {
					if !slices.Contains(PhrasesIn([]byte(before+" "+phrase+" xq"), 10), e) {
						t.Fatalf("the words are not found after %q", before)
					}
				}
			}
		}
		words := strings.Fields(e.Phrase())
		if found := PhrasesIn([]byte(strings.Join(words[1:], " ")), 10); found != nil {
			t.Errorf("23 words are taken for %d phrases", len(found))
		}
	}
}

func FuzzPhrasesIn(f *testing.F) {
	f.Add([]byte("my words: "), []byte("\n"))
	f.Fuzz(func(t *testing.T, before, after []byte) {
		e := Entropy{7}
		text := bytes.Join([][]byte{before, []byte(e.Phrase()), after}, []byte(" "))
		if !slices.Contains(PhrasesIn(text, len(text)), e) {
			t.Fatal("the words are not found")
		}
	})
}

func BenchmarkPhrasesIn(b *testing.B) {
	text := bytes.Repeat([]byte("\tif err := file.Close(); err != nil {\n\t\treturn fmt.Errorf(\"close the list: %w\", err)\n\t}\n"), 200)
	b.SetBytes(int64(len(text)))
	for b.Loop() {
		PhrasesIn(text, 1)
	}
}
