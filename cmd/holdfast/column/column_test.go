package column

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"testing"
	"testing/iotest"
)

var path = regexp.MustCompile(`^[a-z]+/[^\t]+/$`)

func check(value string) error {
	if !path.MatchString(value) {
		return errors.New("no path")
	}
	return nil
}

func read(r io.Reader) (values []string, warned []int, err error) {
	l := List{Check: check, Warn: func(line int, _ string) { warned = append(warned, line) }}
	err = l.Each(r, func(_ int, value string) error { values = append(values, value); return nil })
	return values, warned, err
}

func TestListsAsTheyAreSaved(t *testing.T) {
	for text, want := range map[string]string{ // the values, and the lines with a warning
		"s/1/\n\n s/2/ ":                     "[s/1/ s/2/] []",
		"s/1/\rs/2/\r":                       "[s/1/ s/2/] []",
		"\ufeff\"s/1/\",\r\n,\r\ns/2/;;\r\n": "[s/1/ s/2/] []",
		"sep=;\r\nBucket/Prefix;\r\n;s/1/":   "[s/1/] [1 2]",
		"\xff\xfes\x00/\x001\x00/\x00":       "[s/1/] []",
		"\xfe\xff\x00s\x00/\x001\x00/":       "[s/1/] []",
		`"s/a,""b""/";`:                      `[s/a,"b"/] []`,
		"s/1/,s/2/":                          "[s/1/,s/2/] [1]",
		"s/1/ s/2/\ns/a b/":                  "[s/1/ s/2/ s/a b/] [1]",
		"s/1/,b/;":                           "[s/1/,b/] [1]",
		"Anna\ts/1/":                         "[s/1/] [1]",
	} {
		values, warned, err := read(iotest.OneByteReader(strings.NewReader(text)))
		if got := fmt.Sprint(values, warned); got != want || err != nil {
			t.Errorf("%q gives %s, %v; want %s", text, got, err, want)
		}
	}
}

func TestFaultsNameTheirLine(t *testing.T) {
	for text, want := range map[string]string{
		"s/1\ns/2/":                "line 1: no path",
		"s/1/\r\ntotal":            "line 2: no path",
		"prefix\n":                 "line 1: no path",
		`"s/1/","s/2/"`:            "line 1: it has two cells",
		",\n":                      "empty",
		"\x00s\x00/\x001\x00/":     "as UTF-8",
		"s/M\xfcller":              "as UTF-8",
		"PK\x03\x04":               "save it as CSV",
		strings.Repeat("a", 1<<17): "line 1: it is longer",
	} {
		if _, _, err := read(strings.NewReader(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.20q: %v; want %s", text, err, want)
		}
	}
}

func TestALineThatWasCutShortIsNoValue(t *testing.T) {
	values, _, err := read(io.MultiReader(strings.NewReader("shops/all-merchants/"), iotest.ErrReader(io.ErrClosedPipe)))
	if len(values) > 0 || !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("%q, %v", values, err)
	}
}

func TestWarningsAreFew(t *testing.T) {
	if _, warned, _ := read(strings.NewReader(strings.Repeat("s/1/,Anna\n", 99))); fmt.Sprint(warned) != "[1 2 3 4 5 99]" {
		t.Error(warned)
	}
}

func TestAPipeIsReadAgainFromLittleMemory(t *testing.T) {
	for _, lines := range []int{1, maxInMemory} {
		text := strings.Repeat("s/1/\n", lines)
		r := NewReplay(strings.NewReader(text))
		defer r.Close()
		_, first := io.Copy(io.Discard, r)
		again, err := io.ReadAll(r.Again())
		if err = errors.Join(first, err); err != nil || string(again) != text || len(r.head) > maxInMemory {
			t.Errorf("%d of %d bytes, %d in memory: %v", len(again), len(text), len(r.head), err)
		}
	}
}

// Whatever was read comes back the same from the CSV that a program writes of it.
func FuzzList(f *testing.F) {
	f.Add("prefix;\r\n\"s/a,\"\"b/\";\r\ns/1/;s/2/\n")
	f.Fuzz(func(t *testing.T, text string) {
		values, _, _ := read(strings.NewReader(text))
		for _, value := range values {
			var saved strings.Builder
			_ = csv.NewWriter(&saved).WriteAll([][]string{{"prefix", ""}, {value, ""}})
			again, _, err := read(strings.NewReader(saved.String()))
			if len(value) < 1<<14 && (len(again) != 1 || again[0] != value) {
				t.Errorf("%q comes back as %q, %v", value, again, err)
			}
		}
	})
}
