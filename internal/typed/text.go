package typed

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"strings"
	"unicode/utf16"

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

// Text returns the text of a file as editors save it: UTF-8 with or without a mark, or
// UTF-16; lines end with \n, \r\n, or \r alone. In what it returns they end with \n.
// Bytes that are no UTF-8 stay as they are. Lists with zero bytes between names are no
// text: do not give them to Text.
func Text(p []byte) string {
	switch order := utf16Order(p); {
	case order != nil:
		p = fromUTF16(p, order)
	default:
		p = bytes.TrimPrefix(p, []byte("\ufeff"))
	}
	text := strings.ReplaceAll(string(p), "\r\n", "\n")
	if !strings.Contains(text, "\n") {
		text = strings.ReplaceAll(text, "\r", "\n")
	}
	return text
}

// utf16Order returns the byte order of UTF-16, or nil for other text: a mark tells it, or
// zeros in every second place, which nothing else has that is text.
func utf16Order(p []byte) binary.ByteOrder {
	switch {
	case bytes.HasPrefix(p, []byte{0xff, 0xfe}):
		return binary.LittleEndian
	case bytes.HasPrefix(p, []byte{0xfe, 0xff}):
		return binary.BigEndian
	}
	var zeros [2]int
	for i, b := range p {
		if b == 0 {
			zeros[i%2]++
		}
	}
	switch {
	case len(p) < 4:
		return nil
	case zeros[0] == 0 && zeros[1] > len(p)/4:
		return binary.LittleEndian
	case zeros[1] == 0 && zeros[0] > len(p)/4:
		return binary.BigEndian
	}
	return nil
}

func fromUTF16(p []byte, order binary.ByteOrder) []byte {
	units := make([]uint16, len(p)/2)
	for i := range units {
		units[i] = order.Uint16(p[2*i:])
	}
	return []byte(strings.TrimPrefix(string(utf16.Decode(units)), "\ufeff"))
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
