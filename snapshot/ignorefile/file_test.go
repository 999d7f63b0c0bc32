package ignorefile

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

func parse(t *testing.T, text string) File {
	t.Helper()
	f, err := Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func TestFilesAsPeopleSaveThem(t *testing.T) {
	for _, text := range []string{"*.o\n!a.o", "*.o\n!a.o\n", bom + "*.o\r\n!a.o\r\n", bom + "# built\n\n*.o\n  \r\n!a.o"} {
		if got := parse(t, text).String(); got != "*.o\n!a.o" {
			t.Errorf("%q is read as %q", text, got)
		}
	}
}

func TestLinesThatEndWithCRAloneAreNoticed(t *testing.T) {
	for text, isRefused := range map[string]bool{
		"*.o\r*.a": true, "# built\r*.o\r": true, "*.o\r*.a\r\n": true,
		"": false, "*.o\r": false, "*.o\r\n*.a\r\n": false, "Icon\r\r\n": false, "Icon[\r]\n*.o\n": false,
	} {
		if err := CheckLineEnds([]byte(text)); (err != nil) != isRefused {
			t.Errorf("%q: %v", text, err)
		}
		parse(t, text)
	}
}

func TestAnExceptionWithStarsAfterANameKeepsWhatIsBelow(t *testing.T) {
	for exception, isKept := range map[string]bool{
		"!/src**": true, "!/sr***  ": true, "!src/sub**": true, "!src**/*.go": true,
		"!src**": false, "!src**/": false, "!/src*": false, "!/s?c**": false, "!src**/*.o": false, "!/src**\n*.go": false,
	} {
		r, err := new(Rules).With("/srv", parse(t, "*\n!*/\n"+exception))
		if err != nil {
			t.Fatal(err)
		}
		if v, err := r.Match("/srv/src/sub/a.go"); err != nil || v.AsFile.Ignores() == isKept {
			t.Errorf("%q: %+v, %v", exception, v, err)
		}
	}
}

func TestLimitsOfOneFile(t *testing.T) {
	for text, want := range map[string]error{
		strings.Repeat("#", MaxSize): nil, strings.Repeat("#", MaxSize+1): errSize,
		strings.Repeat("a", maxLine): nil, strings.Repeat("a", maxLine+1): errLine,
		"\xff\xfea\x00": errNotText,
	} {
		if _, err := Parse([]byte(text)); !errors.Is(err, want) {
			t.Errorf("%.10q, %d bytes: %v", text, len(text), err)
		}
	}
}

func TestLimitsOfNestedFiles(t *testing.T) {
	for text, want := range map[string]int{
		"a": maxNested, strings.Repeat("a\n", 2000): 2, strings.Repeat(strings.Repeat("a", 999)+"\n", 60): 2, strings.Repeat("[:", 500): 0,
	} {
		var r *Rules
		nested := 0
		for ; nested <= maxNested; nested++ {
			var err error
			if r, err = r.With(strings.Repeat("/d", nested), parse(t, text)); err != nil {
				break
			}
		}
		if nested != want {
			t.Errorf("%d files of %.10q apply, want %d", nested, text, want)
		}
	}
}

func TestCostlyMatchesAreRefused(t *testing.T) {
	var usual string
	for i := range 100 {
		usual += fmt.Sprintf("*.type%d\n[Bb]uild%[1]d/\n/folder%[1]d/file\n", i)
	}
	usual += strings.Repeat("**/node_modules/\n", 20)
	costly := strings.Repeat("**/*"+strings.Repeat("a", 120)+"b*\n", 500)
	for text, want := range map[string]error{usual: nil, costly: errTooSlow} {
		r, err := new(Rules).With("/srv", parse(t, text))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := r.Match("/srv" + strings.Repeat("/"+strings.Repeat("a", 20), 30)); !errors.Is(err, want) {
			t.Errorf("%.10q: %v", text, err)
		}
	}
}

// The recorded form of a file has the same patterns, and the short cut for files gives the library's answer.
func FuzzRecordedPatternsMatchAlike(f *testing.F) {
	for _, text := range []string{"*.o\n!a.o\n", bom + "build/\r\n", "#\n" + bom + "a\r\r\n", "*\n!*/\n", "*\n!/bu**", "a/**/[[:digit:]] \n"} {
		f.Add(text, "build")
	}
	f.Fuzz(func(t *testing.T, text, name string) {
		file, err := Parse([]byte(text))
		if err != nil {
			return
		}
		if again := parse(t, file.String()); again != file {
			t.Fatalf("%q became %q", file, again)
		}
		r, err := new(Rules).With("/srv", file)
		if err != nil || strings.HasSuffix(name, "/") {
			return
		}
		v, err := r.Match("/srv/" + name)
		if err == nil && v.AsFile.Ignores() != r.matcher.MatchPath(name, false) {
			t.Errorf("%q: %+v", name, v)
		}
	})
}
