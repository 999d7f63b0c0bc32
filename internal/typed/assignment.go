package typed

import (
	"strings"

	"holdfast/internal/lazy"
)

// Assignment is a line that sets a variable in a shell, cmd or PowerShell, or a key in an INI, YAML or JSON file.
type Assignment struct {
	Name  string
	Value string // without its quotes, and without a comment after it
	Opens bool   // the line ends with a colon, so the value may stand below it
}

var (
	assignment = lazy.Regexp(`^(?i:export\s+|set\s+|\$env:|-\s+)?"?(\w[\w .-]*?)"?\s*([=:])(.*)$`)
	// wholeInQuotes is how cmd and a list in YAML protect an assignment.
	wholeInQuotes = lazy.Regexp(`^(?i:set|-)\s+"(\w+)=(.*)"$`)
	inQuotes      = lazy.Regexp(`^\s*(?:"([^"]*)"|'([^']*)'),?\s*(?:[#;].*)?$`)
	comment       = lazy.Regexp(`\s[#;].*$`)
)

// IsComment reports whether a line among assignments is a comment.
func IsComment(line string) bool {
	line = strings.TrimSpace(line)
	return strings.HasPrefix(line, "#") || strings.HasPrefix(line, ";")
}

// ParseAssignment reads NAME=VALUE or NAME: VALUE, and reports whether the line has that form.
func ParseAssignment(line string) (Assignment, bool) {
	line = strings.TrimSpace(line)
	if m := wholeInQuotes().FindStringSubmatch(line); m != nil {
		return Assignment{Name: m[1], Value: m[2]}, true
	}
	m := assignment().FindStringSubmatch(line)
	if m == nil {
		return Assignment{}, false
	}
	return Assignment{Name: m[1], Value: ParseValue(m[3]), Opens: m[2] == ":" && m[3] == ""}, true
}

// ParseValue returns a value without its quotes, and without a comment after it. A comment begins after a space.
// A quote without a partner belongs to the value.
func ParseValue(text string) string {
	if m := inQuotes().FindStringSubmatch(text); m != nil {
		return m[1] + m[2]
	}
	trimmed := strings.TrimSpace(text)
	if IsComment(trimmed) && len(trimmed) > 1 && trimmed[1] != ' ' {
		text = trimmed // a secret may begin with such a sign
	}
	return strings.TrimSpace(comment().ReplaceAllString(text, ""))
}

// FormatValue quotes a value that ParseValue would change. That fails only for a value with both kinds of quotes.
func FormatValue(value string) string {
	switch {
	case ParseValue(value) == value:
		return value
	case strings.Contains(value, `"`):
		return "'" + value + "'"
	}
	return `"` + value + `"`
}
