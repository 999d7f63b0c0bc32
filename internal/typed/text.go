package typed

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"holdfast/internal/system/linkguard"
)

// What can be wrong with a file that should be a text.
var (
	ErrLong    = errors.New("too long")
	ErrNotText = errors.New("save it as plain text")
)

// ReadFile reads a file of at most limit bytes. The error is ErrLong if it has more, and
// ErrNotText for a document or a picture.
func ReadFile(path string, limit int64) ([]byte, error) { return readFile(os.Open, path, limit) }

// ReadToCopy is ReadFile for content that is then written where another user may read it. Root reads it by the
// rule of package linkguard.
func ReadToCopy(path string, limit int64) ([]byte, error) {
	return readFile(linkguard.Open, path, limit)
}

func readFile(open func(string) (*os.File, error), path string, limit int64) ([]byte, error) {
	f, err := open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	p, err := Read(f, limit)
	if err != nil {
		err = fmt.Errorf("%s: %w", path, err)
	}
	return p, err
}

// Read reads at most limit bytes. The errors are those of ReadFile.
func Read(r io.Reader, limit int64) ([]byte, error) {
	p, err := io.ReadAll(io.LimitReader(r, limit+1))
	for magic, kind := range documents {
		if bytes.HasPrefix(p, []byte(magic)) {
			return nil, fmt.Errorf("it is %s: %w", kind, ErrNotText)
		}
	}
	if err == nil && int64(len(p)) > limit {
		return nil, fmt.Errorf("%w: more than %d bytes", ErrLong, limit)
	}
	return p, err
}

// documents are what people take for texts, by their first bytes.
var documents = map[string]string{
	"PK\x03\x04": "a word processor document, or an archive", "\xd0\xcf\x11\xe0": "a word processor document", `{\rtf`: "a word processor document",
	"%PDF-": "a PDF", "\x89PNG\r\n": "a picture", "\xff\xd8\xff": "a picture",
}

// Unfit reports whether an error of Read is about what was read, and not about reading.
func Unfit(err error) bool {
	return errors.Is(err, ErrLong) || errors.Is(err, ErrNotText) || errors.Is(err, ErrCard)
}

// decoder reads what a byte order mark says, and drops the mark. Without one it changes nothing.
func decoder() transform.Transformer { return unicode.BOMOverride(transform.Nop) }

// Decode returns a file as UTF-8 if it has a byte order mark. Any other bytes stay as they are.
func Decode(p []byte) string {
	decoded, _, _ := transform.Bytes(decoder(), p) // it replaces what it cannot read, and never fails
	return string(decoded)
}

// Decoding is Decode for a stream.
func Decoding(r io.Reader) io.Reader { return transform.NewReader(r, decoder()) }

// Text is Decode for lines that end with \n, \r\n, or \r alone. In what it returns they end with \n.
func Text(p []byte) string {
	text := strings.ReplaceAll(Decode(p), "\r\n", "\n")
	if !strings.Contains(text, "\n") {
		text = strings.ReplaceAll(text, "\r", "\n")
	}
	return text
}

// Lines returns the lines of what Text or Letter returned, without their ends, and their
// numbers from 1.
func Lines(text string) iter.Seq2[int, string] {
	return func(yield func(int, string) bool) {
		n := 0
		for line := range strings.Lines(text) {
			if n++; !yield(n, strings.TrimSuffix(line, "\n")) {
				return
			}
		}
	}
}
