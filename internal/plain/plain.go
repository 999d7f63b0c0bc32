// Package plain knows the technical terms that alarms and the errors of everyday commands do without. Tests use it
// to find them in the program's own sentences. It changes no text.
package plain

import "regexp"

// A term counts only as a word of its own, so flags, paths, file names and `keys` keep their names.
var term = regexp.MustCompile(`(?i)(?:^|[\s(])(shards?|segments?|chunks?|(?-i:k)|heads|members?|membership|bootstrap|ledgers?|charters?|rosters?|zones?)` +
	`(?:$|[\s,;:)']|\.(?:$|\s))`)

// Find returns the first technical term in a text; empty if it has none.
func Find(text string) string {
	if found := term.FindStringSubmatch(text); found != nil {
		return found[1]
	}
	return ""
}
