package typed

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"holdfast/internal/lazy"
)

// Why the secret in a text is not certain.
var (
	ErrSecrets  = errors.New("it has several different secrets; leave only one in it")
	ErrNoSecret = errors.New("it is not clear which part of it is the secret")
)

// A secret may have = or : in it. These tell the name of a variable from the beginning of such a secret.
var (
	secretName   = lazy.Regexp(`(?i)(^|[_. -])(secret|password|passwd|pass|pwd|key|token)$`)
	variableName = lazy.Regexp(`^[A-Z][A-Z0-9]*(_[A-Z0-9]+)+$`)
)

// Secret returns the secret in a file: the value that it assigns to one of the names, in any case, or else its only line
// that is no comment. Spaces and invisible characters around it are dropped. Errors advise the first name, and never
// quote the file. They are ErrEncoding, ErrSecrets and ErrNoSecret.
func Secret(p []byte, names ...string) (string, error) {
	text, err := SecretText(p)
	if err != nil {
		return "", err
	}
	lines := filledLines(text)
	switch values := assignedTo(names, lines); {
	case len(values) > 1:
		return "", ErrSecrets
	case len(values) == 1:
		return values[0], nil
	case len(lines) == 0:
		return "", nil
	case len(lines) > 1: // a single line may be a secret that begins like a comment
		lines = slices.DeleteFunc(lines, IsComment)
	}
	secret, isClear := loneSecret(lines)
	if !isClear {
		return "", fmt.Errorf("%w; leave only the secret in it, or write %s='SECRET'", ErrNoSecret, names[0])
	}
	if !utf8.ValidString(secret) { // SecretText has taken that part for a comment
		return "", fmt.Errorf("the secret is not UTF-8: %w", ErrEncoding)
	}
	return secret, nil
}

// filledLines returns the trimmed lines that are not empty. Each member of a JSON object gets its own.
func filledLines(text string) (lines []string) {
	var indented bytes.Buffer
	if strings.HasPrefix(text, "{") && json.Indent(&indented, []byte(text), "", "") == nil {
		text = indented.String()
	}
	for _, line := range Lines(text) {
		if line = Trim(line); line != "" {
			lines = append(lines, line)
		}
	}
	return lines
}

// assignedTo returns the values that lines give to the names, without repeats.
func assignedTo(names, lines []string) (values []string) {
	for _, line := range lines {
		a, ok := ParseAssignment(strings.Map(visible, line))
		if ok && slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, a.Name) }) {
			values = append(values, a.Value)
		}
	}
	return slices.Compact(values)
}

// loneSecret reads lines that have none of the usual names.
func loneSecret(lines []string) (secret string, isClear bool) {
	if len(lines) != 1 {
		return "", false
	}
	a, ok := ParseAssignment(strings.Map(visible, lines[0]))
	isPadding := strings.Trim(a.Value, "=") == "" // of base64
	switch {
	case !ok:
	case secretName().MatchString(a.Name):
		return a.Value, !isPadding
	case variableName().MatchString(a.Name) && !isPadding:
		return "", false
	}
	return lines[0], true
}

// Trim drops the spaces and invisible characters that copying leaves around a value.
func Trim(s string) string {
	return strings.TrimFunc(s, func(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) })
}
