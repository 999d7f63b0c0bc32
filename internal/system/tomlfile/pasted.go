package tomlfile

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"holdfast/internal/lazy"
)

// curly is a string that a web page or a word processor has put between typographic quotes.
var curly = lazy.Regexp(`^(?:[“”„]([^“”„"\n]*)[“”"]|[‘’‚]([^‘’‚'\n]*)[‘’'])`)

// withPlainSyntax repairs what pasting does to the text between strings and comments: special spaces become plain
// ones, invisible characters go, and typographic quotes become straight. TOML allows none of these there, so a valid
// text does not change. Lines keep their numbers.
func withPlainSyntax(text string) string {
	var b strings.Builder
	for text != "" {
		r, n := utf8.DecodeRuneInString(text)
		switch {
		case r == '#':
			comment, _, _ := strings.Cut(text, "\n")
			n, _ = b.WriteString(comment)
		case r == '"' || r == '\'':
			_, n = cutString(text)
			b.WriteString(text[:n])
		case r < utf8.RuneSelf:
			b.WriteByte(text[0])
		case unicode.Is(unicode.Zs, r):
			b.WriteByte(' ')
		case unicode.Is(unicode.Cf, r):
		default:
			straight := text[:n]
			if m := curly().FindStringSubmatch(text); m != nil {
				if straight, n = `'`+m[2]+`'`, len(m[0]); m[1] != "" {
					straight = `"` + m[1] + `"`
				}
			}
			b.WriteString(straight)
		}
		text = text[n:]
	}
	return b.String()
}
