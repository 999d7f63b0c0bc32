package snapshot

import (
	"fmt"
	"math/rand/v2"
	"path"
	"runtime"
	"slices"
	"strings"
	"testing"
)

// questioned is what a Matcher and a plainMatcher share.
type questioned interface {
	Match(path string) bool
	MatchItself(path string) bool
	Excludes(path string) bool
	Below(folder string) bool
	Enters(folder string) bool
	Empties(folder string) bool
	TakesBackIn(folder string, unanchored bool) bool
	EmptiesFromAbove(folder string) string
	LastMatch(path string) string
	AsksAbout(folder string) bool
	LeftOut(folder string)
	Unmatched() []string
}

// ask puts the questions that change nothing, and one of those that note which patterns were of use.
func ask(m questioned, at string, noting int) string {
	var answer any
	switch noting % 8 {
	case 0, 1:
		answer = m.Match(at)
	case 2, 3, 4:
		answer = m.MatchItself(at)
	case 5:
		answer = m.Excludes(at)
	case 6:
		answer = m.EmptiesFromAbove(at)
	default:
		m.LeftOut(at)
	}
	return fmt.Sprintln(answer, m.Below(at), m.Enters(at), m.Empties(at), m.TakesBackIn(at, false), m.TakesBackIn(at, true),
		m.LastMatch(at), m.AsksAbout(at), m.Unmatched())
}

var (
	plainNames    = []string{"a", "b", "ab", "A", "a.o", "b.O"}
	plainElements = []string{"a", "b", "ab", "A", "*.o", "a*", "*", "**", "**", "?"}
	oddNames      = []string{"ä", "a\u0308", "Ä", "xä.o", "\xffA", "\xfe", "[a]", "[!a]", "*", "a\n", `a"`, `a\b`, "K", "\u212a", "a]", ""}
	oddElements   = []string{
		"ä", "a\u0308", "Ä", "*ä.o", "xa\u0308*", "\xffA", `\xffA`, "\ufffd", "[a]", "[!a]", "[^a]", "[*]", `\*`, `a\n`, `a\"`, `a\\b`, `a\b`,
		"\u212a", "a]", "a?o", "a*o", "[ab].o",
	}
)

// drawer draws patterns and paths. One in odd of their elements has further readings.
type drawer struct {
	*rand.Rand
	odd int
}

func (d drawer) element(plain, odd []string) string {
	if d.IntN(d.odd) == 0 {
		plain = odd
	}
	return plain[d.IntN(len(plain))]
}

func (d drawer) patterns(most int) (all []string) {
	for range d.IntN(most + 1) {
		text := []string{"", "", "/", "/", "!", "!/"}[d.IntN(6)]
		for range 1 + d.IntN(4) {
			text += d.element(plainElements, oddElements) + "/"
		}
		all = append(all, text)
	}
	return all
}

// pathAfter goes up some folders, or none, and down some.
func (d drawer) pathAfter(last string) string {
	names := strings.Split(last, "/")
	names = names[:1+d.IntN(min(len(names), 5))]
	for range d.IntN(3) {
		names = append(names, d.element(plainNames, oddNames))
	}
	return strings.Join(names, "/")
}

// A Matcher answers as its definition does, in any order of questions.
func TestMatcherAgreesWithItsDefinition(t *testing.T) {
	for seed := range uint64(3000) {
		d := drawer{rand.New(rand.NewPCG(seed, 1)), []int{1, 3, 1000}[seed%3]}
		exact, folded := d.patterns(8), d.patterns(3)
		m, err := NewMatcher(exact, folded)
		if err != nil {
			t.Fatal(err)
		}
		switch seed % 7 {
		case 0:
			m = m.AsRecorded()
		case 1:
			m = m.WithoutTops([]string{"/a"}, func(string) bool { return true })
		}
		plain, at := plainOf(m), ""
		for range 30 {
			at = d.pathAfter(at)
			noting := d.IntN(8)
			if got, want := ask(m, at, noting), ask(plain, at, noting); got != want {
				t.Fatalf("seed %d, %q and %q at %q, question %d:\n got %swant %s", seed, exact, folded, at, noting, got, want)
			}
		}
	}
}

func FuzzMatcher(f *testing.F) {
	f.Add("a/**/b", "/x/a/c/b/d")
	f.Add("/**", "/x")
	f.Add("!*.c", "/a.c")
	f.Fuzz(func(t *testing.T, pattern, name string) {
		if len(pattern) > 40 || len(name) > 40 || strings.Count(pattern, "**") > 4 {
			return
		}
		m, err := NewMatcher([]string{pattern}, nil)
		if err != nil {
			return
		}
		plain := plainOf(m)
		for noting := range 8 {
			if got, want := ask(m, name, noting), ask(plain, name, noting); got != want {
				t.Errorf("%q on %q: got %swant %s", pattern, name, got, want)
			}
		}
	})
}

// The elements that a name is compared with do not grow with the number of plain paths, beginnings and ends.
func TestLongListsCostNoComparisons(t *testing.T) {
	const file = "/usr/share/package7/file7.x7"
	compared := func(count int) (n int) {
		var patterns []string
		for i := range count {
			for _, form := range []string{"/usr/share/package7/file%d", "/usr/share/package%d/é", "*.x%d", "cache%d", "**/tmp%d/*.o", "!old%d*"} {
				patterns = append(patterns, fmt.Sprintf(form, i))
			}
		}
		x := matcher(t, patterns...).indexed()
		for _, id := range x.at(path.Dir(file)).steps {
			n += 1 + len(x.candidates(nil, id, path.Base(file)))
		}
		return n
	}
	if few, many := compared(10), compared(3000); many != few {
		t.Errorf("%d comparisons with a short list, and %d with a long one", few, many)
	}
}

func TestWalkFollowsEachFolderOnce(t *testing.T) {
	x := matcher(t, "**/b/*.o").indexed()
	folder := x.at("/a/b")
	for _, at := range []string{"/a/b/c", "/a", "/a/b/d/e", "/a/b/f"} {
		x.at(at)
	}
	if x.at("/a/b") != folder {
		t.Error("the folder was matched again")
	}
}

func TestAppendAfterAQuestion(t *testing.T) {
	m := matcher(t, "a")
	before := m.Match("/b")
	m.Append(matcher(t, "b"))
	if before || !m.Match("/b") || !slices.Equal(m.Unmatched(), []string{"a"}) {
		t.Error("the later pattern does not count")
	}
}

// A pattern costs the same however many elements it has, so that a million of them fit into a small machine.
func TestLongListsCostLittleMemory(t *testing.T) {
	const count, mostEach = 20_000, 300
	inUse := func() int64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}
	for _, form := range []string{"/home/%d/mail/old/2019/a/b/c/d/e/f/g/h/i/j/letter.eml", "build%d/**/*.o", "/数据/%d/发票/旧/一月.pdf"} {
		var patterns []string
		for i := range count {
			patterns = append(patterns, fmt.Sprintf(form, i))
		}
		before := inUse()
		m, err := ExcludingFrom("/", patterns, nil)
		if err != nil || m.Match("/home/7/mail") {
			t.Fatalf("%s matches a folder above it, or: %v", form, err)
		}
		if each := (inUse() - before) / count; each > mostEach {
			t.Errorf("%s: %d bytes for each pattern", form, each)
		}
		runtime.KeepAlive(m)
		runtime.KeepAlive(patterns)
	}
}

// BenchmarkLongList asks about the files of a walk, which has one pattern for each hundredth.
func BenchmarkLongList(b *testing.B) {
	patterns := []string{"*.tmp", "node_modules", "*.[oa]", "/var/**/cache"}
	var files []string
	for i := range 100_000 {
		patterns = append(patterns, fmt.Sprintf("/srv/shop/%d/cache/file0.pdf", i))
		files = append(files, fmt.Sprintf("/srv/shop/%d/cache/file%d.pdf", i/100, i%100))
	}
	m, err := NewMatcher(patterns, nil)
	if err != nil || !m.Match(files[0]) {
		b.Fatal("the first file is not matched, or:", err)
	}
	for i := 0; b.Loop(); i++ {
		m.MatchItself(files[i%len(files)])
	}
}
