package typed

import (
	"slices"
	"strings"

	"holdfast/internal/lazy"
)

// Field is a line "key: value" of a text that the program has written and Letter has read.
type Field struct {
	Key  string
	Line int // its number, from 1

	// Rest is what stands behind the colon, and each further line up to the next field,
	// without spaces around; none of them is empty. A value may be wrapped, or stand below
	// its key.
	Rest []string
}

// field is a line with a key, also as an item of a list, in bold, or as a row of a table.
var field = lazy.Regexp(`^[\s*•|-]*([A-Za-z]+)[\s*]*[:：=|\t][\s*]*(.*?)[\s*|]*$`)

// Fields returns the lines whose key is one of those, in order, whatever their case. All
// other lines are prose.
func Fields(text string, keys ...string) []Field {
	var out []Field
	for n, line := range Lines(text) {
		found := field().FindStringSubmatch(line)
		if found != nil && slices.Contains(keys, strings.ToLower(found[1])) {
			out = append(out, Field{Key: strings.ToLower(found[1]), Line: n})
			line = found[2]
		}
		if line = strings.TrimSpace(line); line != "" && len(out) > 0 {
			f := &out[len(out)-1]
			f.Rest = append(f.Rest, line)
		}
	}
	return out
}

// maxWrapped is over how many lines a value may be wrapped.
const maxWrapped = 400

// Value returns the value of a field that fits on its line.
func (f Field) Value() string {
	if len(f.Rest) == 0 {
		return ""
	}
	return f.Rest[0]
}

// Unwrap returns the value of a field without spaces in it, from as few lines as make a
// right one: what follows is prose. If none do, it is the first line.
func (f Field) Unwrap(right func(string) bool) (value string, ok bool) {
	for _, line := range f.Rest[:min(len(f.Rest), maxWrapped)] {
		if value += strings.Join(strings.Fields(Plain(line)), ""); right(value) {
			return value, true
		}
	}
	return strings.Join(strings.Fields(Plain(f.Value())), ""), false
}
