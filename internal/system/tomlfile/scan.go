package tomlfile

import (
	"fmt"
	"regexp"
	"strings"
)

// scan checks what only the raw text shows. Nesting is limited before the decoder runs, since that recurses
// without a limit, and its memory grows with the square of a key's depth. Syntax errors are left to the decoder.
func scan(text string) error {
	depth, dots := 0, 0
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '#':
			comment, _, _ := strings.Cut(text[i:], "\n")
			i += len(comment) - 1
		case '"', '\'':
			body, length := cutString(text[i:])
			if text[i] == '"' && losesBackslash(body) {
				return lineError{lineAt(text, i), ErrBackslash}
			}
			i += length - 1
		case '[', '{':
			depth++
		case ']', '}':
			depth = max(0, depth-1)
		case '.':
			dots++
		case '=', ',', '\n':
			dots = 0
		}
		if depth > maxDepth || dots >= maxDepth {
			return lineError{lineAt(text, i), fmt.Errorf("%w: keys and brackets may be nested %d deep", ErrLimit, maxDepth)}
		}
	}
	return nil
}

func lineAt(text string, i int) int { return strings.Count(text[:i], "\n") + 1 }

// cutString returns what stands between the quotes with which a text begins, and the length with the quotes.
func cutString(text string) (body string, length int) {
	quote := text[:1]
	if triple := strings.Repeat(quote, 3); strings.HasPrefix(text, triple) {
		quote = triple
	}
	for i := len(quote); i < len(text); i++ {
		switch {
		case text[i] == '\\' && text[0] == '"':
			i++
		case strings.HasPrefix(text[i:], quote):
			for len(quote) > 1 && i+len(quote) < len(text) && text[i+len(quote)] == text[0] {
				i++ // the string ends with a quote of its own
			}
			return text[len(quote):i], i + len(quote)
		case text[i] == '\n' && len(quote) == 1:
			return text[1:i], i
		}
	}
	return text[len(quote):], len(text)
}

// lostSeparator matches the escapes that were meant to separate folders. It is given a string in which each
// doubled backslash is a §. Tabs and line ends also occur in commands, so they count only in what looks like a path.
var lostSeparator = regexp.MustCompile(strings.Join([]string{
	`\\[bfer][\pL\d_]`,                                          // tools\backup.cmd
	`(^|[\s"=<>(])[A-Za-z]:\\[tnxu][\pL\d]`,                     // C:\new
	`^(\\")?(§+[\w.-]+|\.\.?)\\[tn]\pL`,                         // \\nas\temp, .\nightly.cmd
	`(\b[A-Za-z]:|%\w+%|\s§+[\w.-]+|\s\.\.?)(§[^\s\\]*)?\\t\pL`, // %ProgramData%\tools, C:\\shop\tools
	`^[A-Za-z]:(§[^§\\.\n]+)+\\[tn]\pL`,                         // C:\\Program Files\nightly.cmd
}, "|"))

// losesBackslash reports whether the raw text of a string in double quotes has a Windows path in which a
// backslash would become a control character.
func losesBackslash(body string) bool {
	return strings.Contains(body, `\`) && lostSeparator.MatchString(strings.ReplaceAll(body, `\\`, "§"))
}
