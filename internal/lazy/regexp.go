// Package lazy puts off work that most runs of the program never need. It stands on the standard library alone.
package lazy

import (
	"regexp"
	"sync"
)

// Regexp is regexp.MustCompile for a variable of a package. It compiles the pattern at its first use, and not at the
// program's start. The pattern is one raw string, since a test of internal/dev/archtest compiles each.
func Regexp(pattern string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(pattern) })
}
