package prose

import (
	"fmt"
	"strings"

	"holdfast/internal/lazy"
)

// figures matches the words that tell failures of one cause apart: numbers, hashes and IDs.
var figures = lazy.Regexp(`\w*\d\w*|\b[a-f]{8,}\b`)

// Gist is OneLine for an error that joins many failures. Of the lines that differ only in their numbers and
// hashes, it keeps the first, and counts the others.
func Gist(text string) string {
	var firsts []string
	count := map[string]int{}
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line == "" {
			continue
		}
		shape := figures().ReplaceAllString(line, "0")
		if count[shape]++; count[shape] == 1 {
			firsts = append(firsts, line)
		}
	}
	for i, line := range firsts {
		if more := count[figures().ReplaceAllString(line, "0")] - 1; more > 0 {
			firsts[i] += fmt.Sprintf(" (and %d more like it)", more)
		}
	}
	return strings.Join(firsts, "; ")
}
