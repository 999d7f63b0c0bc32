package seal

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"holdfast/internal/dev/race"
)

// written are ways in which people write words down.
var written = map[string]func([]string) string{
	"numbers":        func(w []string) string { return numbered(w, "%d. %s ") },
	"brackets":       func(w []string) string { return numbered(w, "%d) %s\n") },
	"numbers close":  func(w []string) string { return numbered(w, "%d.%s, ") },
	"no dots":        func(w []string) string { return numbered(w, "%02d %s\n") },
	"four letters":   func(w []string) string { return strings.Join(short(w), " ") },
	"numbered, four": func(w []string) string { return numbered(short(w), "%d. %s\n") },
	"commas":         func(w []string) string { return strings.Join(w, ", ") + "." },
	"semicolons":     func(w []string) string { return strings.Join(w, ";") },
	"dashes":         func(w []string) string { return strings.Join(w, " – ") },
	"two lines":      func(w []string) string { return strings.Join(w[:11], " ") + "\n" + strings.Join(w[11:], " ") },
	"rows of six":    func(w []string) string { return rows(w, 6, "\n") },
	"double spaced":  func(w []string) string { return rows(w, 4, "\r\n\r\n") },
	"capitals":       func(w []string) string { return strings.ToUpper(strings.Join(w, " ")) },
	"quotes":         func(w []string) string { return "“" + strings.Join(w, " ") + "”" },
	"invisible":      func(w []string) string { return "\ufeff" + strings.Join(w, "\u00a0\u200b") },
	"a title":        func(w []string) string { return "Recovery words of the shop:\n" + strings.Join(w, " ") },
	"a title beside": func(w []string) string { return "My words: " + strings.Join(w, " ") },
	"a note below":   func(w []string) string { return strings.Join(w, " ") + "\n\nKeep them in the safe!\n" },
	"colons":         func(w []string) string { return numbered(w, "#%d: %s ") },
	"colon columns":  func(w []string) string { return strings.ReplaceAll(columns(w, 2), ".", ":") },
	"two columns":    func(w []string) string { return columns(w, 2) },
	"three columns":  func(w []string) string { return columns(w, 3) },
	"four columns":   func(w []string) string { return columns(w, 4) },
	"written twice":  func(w []string) string { return strings.Join(w, " ") + "\n\n" + numbered(w, "%d. %s ") },
	"a JSON object":  func(w []string) string { return `{"phrase": "` + strings.Join(w, " ") + `"}` },
	"a table":        func(w []string) string { return "| phrase | " + strings.Join(w, " ") + " |" },
	"no colon":       func(w []string) string { return "phrase " + strings.Join(w, " ") },
	"a hyphen": func(w []string) string {
		return strings.Join(w[:9], " ") + " " + w[9][:2] + "-\n" + w[9][2:] + " " + strings.Join(w[10:], " ")
	},
	"all in one line": func(w []string) string {
		return "Keep this. phrase: " + strings.Join(w, " ") + " vault: bafy network: x"
	},
	"Markdown":        func(w []string) string { return "**" + strings.Join(w, " ") + "**" },
	"first letter up": func(w []string) string { return strings.ToUpper(w[0][:1]) + strings.Join(w, " ")[1:] },
}

func numbered(w []string, format string) string {
	var b strings.Builder
	for i, s := range w {
		fmt.Fprintf(&b, format, i+1, s)
	}
	return b.String()
}

func short(w []string) []string {
	out := slices.Clone(w)
	for i, s := range out {
		out[i] = s[:min(4, len(s))]
	}
	return out
}

func rows(w []string, n int, end string) string {
	var out []string
	for row := range slices.Chunk(w, n) {
		out = append(out, strings.Join(row, " "))
	}
	return strings.Join(out, end)
}

func columns(w []string, n int) string {
	var b strings.Builder
	for i := range len(w) / n {
		for c := range n {
			k := c*len(w)/n + i
			fmt.Fprintf(&b, "%d. %-10s", k+1, w[k])
		}
		b.WriteString("\n")
	}
	return b.String()
}

// However it is written, it is the same phrase or none; and never another.
func TestWrittenWords(t *testing.T) {
	race.Skip(t, "reads many phrases, by one goroutine")
	for how, write := range written {
		refused := 0
		for i := range 40 {
			e := Entropy{byte(i), 7, byte(i * i)}
			got, err := ParsePhrase(write(strings.Fields(e.Phrase())))
			if err != nil {
				refused++ // a second reading that fits, once in 256
			} else if got != e {
				t.Fatalf("%s: another phrase", how)
			}
		}
		if refused > 2 {
			t.Errorf("%s: %d of 40 are refused", how, refused)
		}
	}
}

// A wrong word is named with its place, and what would fit beside it.
func TestWrongWordsAreNamed(t *testing.T) {
	good := strings.Fields(Entropy{9}.Phrase())
	with := func(i int, s string) []string {
		w := slices.Clone(good)
		w[i] = s
		return w
	}
	long := slices.IndexFunc(good, func(s string) bool { return len(s) > 6 })
	typo := good[long][:4] + "x" + good[long][5:]
	for name, c := range map[string]struct{ text, says string }{
		"alone":            {strings.Join(with(long, typo), " "), fmt.Sprintf("word %d is not in the list: %q; %s would fit", long+1, typo, good[long])},
		"below a title":    {"The shop\n" + strings.Join(with(6, "hovdfast"), " "), `word 7 is not in the list: "hovdfast"`},
		"two":              {strings.Join(append(with(6, "hovdfast")[:10:10], append([]string{"xyz"}, good[11:]...)...), " "), `word 7 "hovdfast", 11 "xyz"`},
		"only one":         {good[0], "1 word instead of 24"},
		"one is missing":   {"My words:\n" + strings.Join(good[1:], " "), "23 words instead of 24"},
		"in the wrong row": {strings.Join(slices.Concat([]string{good[1], good[0]}, good[2:]), " "), "words 1 and 2 may be swapped"},
		"two phrases":      {Entropy{9}.Phrase() + "\n" + Entropy{8}.Phrase(), "2 ways"},
	} {
		_, err := ParsePhrase(c.text)
		if err == nil || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// What is taken is always there: 24 words of the text, and a checksum that fits.
func TestNoWordIsInvented(t *testing.T) {
	race.Skip(t, "reads many phrases, by one goroutine")
	list := strings.Fields(english)
	rapid.Check(t, func(t *rapid.T) {
		w := strings.Fields(Entropy(rapid.SliceOfN(rapid.Byte(), 32, 32).Draw(t, "entropy")).Phrase())
		for range rapid.IntRange(0, 2).Draw(t, "mistakes") {
			w[rapid.IntRange(0, 23).Draw(t, "where")] = rapid.SampledFrom(list).Draw(t, "what")
		}
		how := rapid.SampledFrom(slices.Sorted(maps.Keys(written))).Draw(t, "how")
		if got, err := ParsePhrase(written[how](w)); err == nil && got.Phrase() != strings.Join(w, " ") {
			t.Fatalf("%s: another phrase was read", how)
		}
	})
}
