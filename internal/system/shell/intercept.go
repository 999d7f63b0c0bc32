package shell

import (
	"os/exec"
	"runtime"
	"strings"
)

// Intercept returns a prefix for a hook's text. With it, the hook runs a command before the first of its own that
// matches, and goes on whatever the result. A match is a list of texts that the command, as it is written, contains
// in that order. The prefix is empty on a machine whose hooks do not run in bash.
func Intercept(matches [][]string, command string) (prefix string) {
	if _, err := exec.LookPath("bash"); err != nil || runtime.GOOS == "windows" {
		return ""
	}
	var patterns []string
	for _, texts := range matches {
		pattern := "*"
		for _, text := range texts {
			pattern += Quote(text) + "*"
		}
		patterns = append(patterns, pattern)
	}
	action := "case $BASH_COMMAND in " + strings.Join(patterns, "|") + ") trap - DEBUG; " + command + " || true;; esac"
	return "set -o functrace; trap " + Quote(action) + " DEBUG; "
}
