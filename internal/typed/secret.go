package typed

import (
	"errors"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// ErrSecrets says that a text gives a secret several values.
var ErrSecrets = errors.New("it has several different secrets; leave only one in it")

// assignment is a line that sets a variable in a shell, cmd or PowerShell, or a key in an INI, YAML or JSON file.
var assignment = regexp.MustCompile(`^(?i:export\s+|set\s+|\$env:)?"?(\w+)"?\s*[=:]\s*(?:"([^"]*)"[,;]?|'([^']*)'[,;]?|(.*))$`)

// Secret returns the secret in a text: the value of a line that assigns it to one of the names, in any case, or else the
// whole text. Spaces and invisible characters around it are dropped. The error never quotes the text.
func Secret(text string, names ...string) (string, error) {
	var values []string
	for _, line := range Lines(text) {
		m := assignment.FindStringSubmatch(strings.TrimSpace(strings.Map(visible, line)))
		if m != nil && slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, m[1]) }) {
			values = append(values, m[2]+m[3]+m[4])
		}
	}
	switch values = slices.Compact(values); len(values) {
	case 0:
		return Trim(text), nil
	case 1:
		return values[0], nil
	}
	return "", ErrSecrets
}

// Trim drops the spaces and invisible characters that copying leaves around a value.
func Trim(s string) string {
	return strings.TrimFunc(s, func(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) })
}
