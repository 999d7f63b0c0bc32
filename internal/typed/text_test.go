package typed

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"
)

// saved returns a text as editors save it.
func saved(text string) map[string][]byte {
	out := map[string][]byte{
		"plain": []byte(text), "with a mark": []byte("\ufeff" + text), "CRLF": []byte(strings.ReplaceAll(text, "\n", "\r\n")), "CR": []byte(strings.ReplaceAll(text, "\n", "\r")),
	}
	for name, order := range map[string]binary.AppendByteOrder{"UTF-16 LE": binary.LittleEndian, "UTF-16 BE": binary.BigEndian} {
		var p []byte
		for _, u := range utf16.Encode([]rune("\ufeff" + strings.ReplaceAll(text, "\n", "\r\n"))) {
			p = order.AppendUint16(p, u)
		}
		out[name] = p
	}
	return out
}

func TestText(t *testing.T) {
	for _, want := range []string{"Müller\n\n *.tmp \n#end\n", "a"} {
		for how, p := range saved(want) {
			if got := Text(p); got != want {
				t.Errorf("%s: %q", how, got)
			}
		}
	}
	if name := "M\xfcller \x01\u200d\u00a0“=20"; Text([]byte(name)) != name {
		t.Errorf("a name of a file has changed: %q", Text([]byte(name)))
	}
}

func TestLines(t *testing.T) {
	var got []string
	for n, line := range Lines("a\n\n b \nend") {
		got = append(got, itoa(int64(n))+line)
	}
	if want := []string{"1a", "2", "3 b ", "4end"}; !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

func TestLetter(t *testing.T) {
	const want = "phrase: abandon ability\n\nname: x\n"
	for how, text := range map[string]string{
		"quoted":           "> phrase: abandon ability\n>\n> name: x\n",
		"with a name":      "Ben> phrase: abandon ability\nBen> \n> Ben> name: x\n",
		"quoted twice":     ">> phrase: abandon ability\n> >\n >> name: x\n",
		"invisible":        "\u200bphr\u00adase:\u00a0abandon\u2003ability\n\n\ufeffname: x\n",
		"quoted-printable": "phrase: abandon=20ability\n\nname: x\n",
		"coloured":         "\x1b[31mphrase: abandon\x1b[0m ability\n\nname: x\n",
		"escaped":          "phrase: abandon=C2=A0ability=\n\n\nname: x\n",
		"Windows":          "phrase: abandon\xa0ability\n\nname: x\n",
	} {
		for saved, p := range saved(text) {
			if how == "Windows" && strings.HasPrefix(saved, "UTF-16") {
				continue
			}
			if got := Letter(p); got != want {
				t.Errorf("%s, %s: %q", how, saved, got)
			}
		}
	}
	if got := Letter([]byte(strings.Join(strings.Split(want, ""), "\x00") + "\x00")); got != want {
		t.Errorf("UTF-16 without its mark: %q", got)
	}
	for _, same := range []string{"YWJj\nYg==\n-----END X-----\n", "key = value\n", "a=20 b=c\n"} {
		if got := Letter([]byte(same)); got != same {
			t.Errorf("%q has become %q", same, got)
		}
	}
	long := strings.Repeat("abandon ", 9)
	if got := Letter([]byte(long + "=\nzoo\n")); got != long+"zoo\n" {
		t.Errorf("%q", got)
	}
}

func TestPlain(t *testing.T) {
	for text, want := range map[string]string{
		" “aeaqe–a7ad6” ": "aeaqe-a7ad6", "ﬁnger": "finger", "５": "5", "a\u200bb": "ab", `'"x"'`: "x", `"`: `"`, "«x»": "x",
	} {
		if got := Plain(text); got != want {
			t.Errorf("%q: %q", text, got)
		}
	}
}

func TestNames(t *testing.T) {
	if got := Name(" Mu\u0308ller\u00a0 &  Co "); got != "Müller & Co" {
		t.Errorf("%q", got)
	}
	for text, want := range map[string]string{" 1A2B3C4D ": "1a2b3c4d", "#1a2b3c4d…": "1a2b3c4d", `"1a2b"`: "1a2b", "Latest": "latest", "": ""} {
		if got := Ref(text); got != want {
			t.Errorf("%q: %q", text, got)
		}
	}
	if got := Name("a\nb"); got != "a\nb" {
		t.Errorf("a line end is hidden: %q", got)
	}
	if got := Names("yearly, archive ,"); !slices.Equal(got, []string{"yearly", "archive"}) {
		t.Errorf("%q", got)
	}
	if all := []string{" caf\u00e9"}; !HasName(all, "cafe\u0301 ") || HasName(all, "cafe") {
		t.Error("a tag is not found, or another is")
	}
	if Place("Rack-1 ") != Place("rack-1") || Place("rack-1") == Place("rack-2") {
		t.Error("racks")
	}
}

func TestReadFileIsBounded(t *testing.T) {
	path := filepath.Join(t.TempDir(), "text")
	if err := os.WriteFile(path, []byte("12345"), 0o600); err != nil {
		t.Fatal(err)
	}
	if p, err := ReadFile(path, 5); err != nil || string(p) != "12345" {
		t.Errorf("%q, %v", p, err)
	}
	if _, err := ReadFile(path, 4); !errors.Is(err, ErrLong) {
		t.Error(err)
	}
}

func TestDocumentsAreNoTexts(t *testing.T) {
	for _, text := range []string{"PK\x03\x04word/document.xml", "%PDF-1.7", "{\\rtf1 phrase: x}"} {
		if _, err := Read(strings.NewReader(text), 100); !errors.Is(err, ErrNotText) || !Unfit(err) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func FuzzLetter(f *testing.F) {
	f.Add([]byte("> a=20b=\r\n\xff\xfe"))
	f.Fuzz(func(t *testing.T, p []byte) {
		text := Letter(p)
		if strings.ContainsAny(text, "\r\u00a0\u200b\x00") {
			t.Errorf("%q", text)
		}
		Plain(text)
	})
}
