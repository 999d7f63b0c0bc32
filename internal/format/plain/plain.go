// Package plain knows the technical terms that alarms and the errors of everyday commands do without. It finds them
// in a text, and shortens an error to the parts that have none. It does not translate.
package plain

import (
	"regexp"
	"strings"
)

// A term counts only as a word of its own, so flags, paths, file names and `keys` keep their names.
var term = regexp.MustCompile(`(?i)(?:^|[\s(])(shards?|segments?|chunks?|(?-i:k)|heads|members?|membership|bootstrap|ledgers?|charters?|rosters?|zones?)` +
	`(?:$|[\s,;:)']|\.(?:$|\s))`)

var limit = regexp.MustCompile(`at (most|least) \d`)

// Find returns the first technical term in a text; empty if it has none.
func Find(text string) string {
	if found := term.FindStringSubmatch(text); found != nil {
		return found[1]
	}
	return ""
}

// Error returns the text of a wrapped error without the links that have a technical term, such as "fetch segment".
// It keeps a link with a path, and a single word, since a person may have chosen those names. It also keeps a stated limit.
// Of joined errors it leaves out a line that then says nothing new. A text of which nothing would be left stays whole.
func Error(text string) string {
	var lines []string
	for line := range strings.Lines(text) {
		var links []string
		for link := range strings.SplitSeq(strings.TrimSpace(line), ": ") {
			if Find(link) == "" || strings.ContainsAny(link, `/\`) || !strings.Contains(link, " ") || limit.MatchString(link) {
				links = append(links, link)
			}
		}
		if line = strings.Join(links, ": "); line != "" && (len(lines) == 0 || !strings.HasSuffix(lines[len(lines)-1], line)) {
			lines = append(lines, line)
		}
	}
	if len(lines) == 0 || Find(text) == "" {
		return text
	}
	return strings.Join(lines, "\n")
}
