package backupflags

import (
	"os"
	"slices"
	"strings"

	"holdfast/snapshot"
)

// WithHome puts the home folder in place of a leading ~ or $HOME, since no shell reads a file of patterns.
// Other variables stay, because names such as $RECYCLE.BIN look like them.
func WithHome(patterns []string) []string {
	home, err := os.UserHomeDir()
	if err != nil {
		return patterns
	}
	expanded := slices.Clone(patterns)
	for i, pattern := range patterns {
		path := strings.TrimPrefix(pattern, "!")
		negation := strings.TrimSuffix(pattern, path)
		top, rest, _ := strings.Cut(path, "/")
		namesHome := slices.Contains([]string{"~", "$HOME", "${HOME}"}, top)
		if namesHome && strings.Trim(rest, "/.") != "" {
			expanded[i] = snapshot.PatternFrom(home, negation+"./"+rest)
		}
	}
	return expanded
}

// keptOnlyAtTop returns a pattern such as !*.psd that follows *, which leaves out the folders with most such files.
// It returns "" if there is none.
func keptOnlyAtTop(patterns []string) string {
	all := slices.Index(patterns, "*")
	if all < 0 {
		return ""
	}
	for _, pattern := range patterns[all:] {
		if strings.HasPrefix(pattern, "!*.") {
			return pattern
		}
	}
	return ""
}
