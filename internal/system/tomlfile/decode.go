package tomlfile

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/BurntSushi/toml"
)

// The limits of any text. A kind of file may have a lower one for its size.
const (
	maxSize  = 4 << 20
	maxDepth = 16 // of brackets, and of the parts of a key
)

// Why a text is refused.
var (
	ErrLimit     = errors.New("the file exceeds a limit")
	ErrTwice     = errors.New("the key is given twice")
	ErrBackslash = errors.New(`between double quotes a backslash begins an escape, such as \t for a tab; put a Windows path in single quotes, such as 'C:\tools', or double each backslash`)
)

// Decode reads a text into the struct or map that into points to.
func Decode(text string, into any) (toml.MetaData, error) {
	if len(text) > maxSize {
		return toml.MetaData{}, fmt.Errorf("%w: it has more than %d bytes", ErrLimit, maxSize)
	}
	text = withPlainSyntax(text)
	if err := scan(text); err != nil {
		return toml.MetaData{}, err
	}
	var tree map[string]any
	if _, err := toml.Decode(text, &tree); err != nil {
		return toml.MetaData{}, withAdvice(withRightLine(err, text), text)
	}
	if err := checkKeys("", tree); err != nil {
		return toml.MetaData{}, err
	}
	return toml.Decode(text, into)
}

// DecodeKnown is Decode for a struct that has a field for every key that is allowed.
func DecodeKnown(text string, into any) error {
	meta, err := Decode(text, into)
	if err != nil {
		return err
	}
	if unknown := meta.Undecoded(); len(unknown) > 0 {
		return fmt.Errorf("unknown key %q", unknown[0].String())
	}
	return nil
}

// withRightLine corrects the decoder, which blames the next line if a line ends too early.
func withRightLine(err error, text string) error {
	var syntax toml.ParseError
	if !errors.As(err, &syntax) {
		return err
	}
	at := min(max(syntax.Position.Start+syntax.Position.Len-1, 0), len(text))
	if strings.HasPrefix(text[at:], "\n") && lineAt(text, at) == syntax.Position.Line-1 {
		syntax.Position.Line--
	}
	return syntax
}

// withAdvice explains a syntax error that the encoding has caused, or a backslash: an unknown escape, or an escaped
// closing quote.
func withAdvice(err error, text string) error {
	var syntax toml.ParseError
	if !errors.As(err, &syntax) {
		return err
	}
	if !utf8.ValidString(text) || strings.Contains(text, "\x00") {
		return fmt.Errorf("%w; save the file as UTF-8", err)
	}
	before := text[:min(max(syntax.Position.Start+syntax.Position.Len, 0), len(text))]
	line := before[strings.LastIndexByte(strings.TrimRight(before, "\n"), '\n')+1:]
	if strings.Contains(syntax.Message, `'\`) && strings.Contains(line, `\`) || strings.Contains(line, `\"`) {
		return lineError{syntax.Position.Line, fmt.Errorf("%s: %w", syntax.Message, ErrBackslash)}
	}
	return err
}

// checkKeys refuses keys of one table that differ only in case. The decoder would store them in one
// field, in a random order.
func checkKeys(prefix string, value any) error {
	switch v := value.(type) {
	case []map[string]any:
		return checkEach(prefix, v)
	case []any:
		return checkEach(prefix, v)
	case map[string]any:
		seen := make(map[string]string, len(v))
		for _, key := range slices.Sorted(maps.Keys(v)) {
			folded := strings.ToLower(strings.ToUpper(key))
			if other, twice := seen[folded]; twice {
				return fmt.Errorf("%w, as %.80q and as %.80q; remove one of them", ErrTwice, prefix+other, prefix+key)
			}
			seen[folded] = key
			if err := checkKeys(fmt.Sprintf("%.80s%.80s.", prefix, key), v[key]); err != nil {
				return err
			}
		}
	}
	return nil
}

func checkEach[T any](prefix string, items []T) error {
	for _, item := range items {
		if err := checkKeys(prefix, item); err != nil {
			return err
		}
	}
	return nil
}
