package incident

import (
	"bytes"
	_ "embed" // the page
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/template"
	"unicode"
	"unicode/utf16"

	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/internal/wire"
)

//go:embed page.html
var pageTemplate string

// The element of the page that holds the originals.
const originalsBegin, originalsEnd = `<pre id="holdfast-originals">`, "</pre>"

// JSON returns the export as one line.
func (r *Report) JSON() ([]byte, error) {
	p, err := json.Marshal(r)
	if err != nil {
		return nil, err
	}
	return finish(string(p)+"\n", func(r rune) (escaped string) {
		for _, unit := range utf16.AppendRune(nil, r) {
			escaped += fmt.Sprintf(`\u%04x`, unit)
		}
		return escaped
	})
}

// Page returns the export as an HTML page without scripts that fetches nothing.
func (r *Report) Page() ([]byte, error) {
	// Not html/template, whose output may differ between Go releases. Every action ends in "text".
	escaper := newEscaper()
	text := func(v any) string { return escaper.Replace(fmt.Sprint(v)) }
	t, err := template.New("").Funcs(template.FuncMap{"text": text, "stamp": stamp, "quote": quote, "armour": armour, "events": r.events}).Parse(pageTemplate)
	if err != nil {
		return nil, err
	}
	var b bytes.Buffer
	if err := t.Execute(&b, r); err != nil {
		return nil, fmt.Errorf("make page: %w", err)
	}
	page := strings.ReplaceAll(b.String(), "\r\n", "\n") // as git may check the template out
	return finish(page, func(r rune) string { return fmt.Sprintf("&#%d;", r) })
}

func (r *Report) events(routine bool) []Event {
	return slices.DeleteFunc(slices.Clone(r.Events), func(e Event) bool { return e.Routine != routine })
}

// armour writes base64 in lines.
func armour(p []byte) string {
	var b strings.Builder
	for line := range slices.Chunk(p, 72) {
		b.WriteString(base64.StdEncoding.EncodeToString(line) + "\n")
	}
	return b.String()
}

// finish makes a file of ASCII alone, which no shell or mail program spoils by recoding it.
func finish(text string, escape func(rune) string) (file []byte, _ error) {
	for _, r := range text {
		if r < unicode.MaxASCII {
			file = append(file, byte(r))
		} else {
			file = append(file, escape(r)...)
		}
	}
	if len(file) > MaxFile {
		return nil, fmt.Errorf("the export has %d bytes; at most %d can be verified", len(file), MaxFile)
	}
	return file, nil
}

// Verify checks an export in either form, offline: every signature from the vault's first charter
// on, and that all it shows is what the originals say. The error is ErrNotExport, ErrFalse or
// ErrUnsealed. The encoding of the text and its line ends may have changed, and the layout of JSON.
func Verify(file []byte, vault ident.CID) (*Report, error) {
	text := strings.TrimSpace(typed.Text(file))
	extract, compare := pageOriginals, (*Report).comparePage
	if strings.HasPrefix(text, "{") {
		extract, compare = jsonOriginals, (*Report).compareJSON
	}
	originals, err := extract(text)
	if err != nil {
		return nil, err
	}
	r, err := newReport(originals)
	switch {
	case errors.Is(err, wire.ErrVersion):
		return nil, fmt.Errorf("%w: %s", ErrNotExport, err.Error())
	case err != nil:
		return nil, fmt.Errorf("%w: %s", ErrFalse, err.Error()) // not wrapped: its cause is the file, whatever ledger calls it
	case r.Vault != vault.String():
		return nil, fmt.Errorf("%w: it belongs to vault %s", ErrFalse, r.Vault)
	}
	if err := compare(r, text); err != nil {
		return nil, err
	}
	if !r.Sealed {
		return nil, fmt.Errorf("%w: every statement in it is authentic, but some may have been removed", ErrUnsealed)
	}
	return r, nil
}

func pageOriginals(text string) ([]byte, error) {
	_, rest, found := strings.Cut(text, originalsBegin)
	if !found {
		return nil, fmt.Errorf("%w: it holds no signed originals", ErrNotExport)
	}
	encoded, _, _ := strings.Cut(rest, originalsEnd)
	p, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil {
		return nil, fmt.Errorf("%w: the originals are damaged: %w", ErrFalse, err)
	}
	return p, nil
}

func jsonOriginals(text string) ([]byte, error) {
	var file struct{ Originals []byte }
	if err := json.Unmarshal([]byte(text), &file); err != nil {
		return nil, fmt.Errorf("%w: the JSON is damaged: %w", ErrFalse, err)
	}
	if file.Originals == nil {
		return nil, fmt.Errorf("%w: it holds no signed originals", ErrNotExport)
	}
	return file.Originals, nil
}

func (r *Report) comparePage(text string) error {
	page, err := r.Page()
	if err != nil {
		return err
	}
	want := strings.TrimSpace(string(page))
	if text == want {
		return nil
	}
	same := 0
	for same < min(len(text), len(want)) && text[same] == want[same] {
		same++
	}
	return fmt.Errorf("%w: line %d is not what the signed originals say", ErrFalse, strings.Count(text[:same], "\n")+1)
}

// compareJSON compares token by token, so that a repeated or an unknown key cannot pass.
func (r *Report) compareJSON(text string) error {
	derived, err := r.JSON()
	if err != nil {
		return err
	}
	got, want := json.NewDecoder(strings.NewReader(text)), json.NewDecoder(bytes.NewReader(derived))
	got.UseNumber()
	want.UseNumber()
	for {
		a, errA := got.Token()
		b, errB := want.Token()
		if errors.Is(errA, io.EOF) && errors.Is(errB, io.EOF) {
			return nil
		}
		if errA != nil || errB != nil || a != b {
			return fmt.Errorf("%w: the value before byte %d is not what the signed originals say", ErrFalse, got.InputOffset())
		}
	}
}
