package servers

import (
	"regexp"
	"strings"

	"holdfast/internal/lazy"
)

// token matches a comment, a continued line, a word with its quotes, or what ends a command.
var token = regexp.MustCompile(`#.*|\\\r?\n|(?:"(?:[^"\\]|\\(?s:.))*"|'[^']*'|\\[^\r\n]|[^\s;&|()` + "`" + `"'\\])+|[\n;&|()` + "`" + `]`)

var quoted = lazy.Regexp(`"(?:[^"\\]|\\(?s:.))*"|'[^']*'`)

// splitCommands returns the words of each simple command in a shell's text, without their quotes. None is empty.
func splitCommands(text string) (commands [][]string) {
	var words []string
	for _, t := range token.FindAllString(text+"\n", -1) {
		switch {
		case t[0] == '#', strings.TrimSpace(t) == `\`:
		case !strings.Contains("\n;&|()`", t):
			words = append(words, quoted().ReplaceAllStringFunc(t, func(q string) string { return q[1 : len(q)-1] }))
		case len(words) > 0:
			commands = append(commands, words)
			words = nil
		}
	}
	return commands
}

// flagValue returns the last value of a flag under any of its names, in the usual spellings; empty if it is not given.
func flagValue(words []string, names ...string) (value string) {
	for i, word := range words {
		for _, name := range names {
			rest, has := strings.CutPrefix(word, name)
			isShort := len(name) == len("-h")
			switch {
			case !has:
			case rest == "" && i+1 < len(words):
				value = words[i+1]
			case isShort, strings.HasPrefix(rest, "="):
				value = strings.TrimPrefix(rest, "=")
			}
		}
	}
	return value
}
