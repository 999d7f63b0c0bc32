package typed

import (
	"errors"
	"strings"
	"testing"
)

// Whatever a text holds, it comes back from its page, and any other input is read as by Read.
func FuzzReadOrPage(f *testing.F) {
	for _, seed := range []string{"phrase: a b", "</pre><b>&amp;", " ", Embed("inner"), "%PDF-"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		got, err := ReadOrPage(strings.NewReader(text), 1<<20)
		want, wantErr := Read(strings.NewReader(text), 1<<20)
		differs := string(got) != string(want) || Unfit(err) != Unfit(wantErr)
		if differs && !embedded().MatchString(Text([]byte(text))) {
			t.Errorf("plain text: %q, %v", got, err)
		}
		if strings.ContainsAny(text, "\r\x00") || len(text) > 1<<10 {
			return
		}
		got, err = ReadOrPage(strings.NewReader("<html>"+Embed(text)+strings.Repeat("x", 8<<10)), 8<<10)
		if want := strings.TrimSpace(text); string(got) != want || errors.Is(err, ErrCard) != (want == "") {
			t.Errorf("page: %q, %v", got, err)
		}
	})
}
