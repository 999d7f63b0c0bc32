package typed

import (
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/unicode/norm"

	"holdfast/internal/lazy"
)

// Letter returns what Text does, without the traces of mail and word processors: marks of
// a quotation before a line, quoted-printable, characters that nobody sees, colours, special
// spaces, and Windows' own encoding. It is for texts that the program has written, and
// not for lists of files or configurations: those may have any of these on purpose.
func Letter(p []byte) string {
	text := Text(p)
	if !utf8.ValidString(text) {
		text = fromWindows(text)
	}
	text = strings.Map(visible, colours.ReplaceAllString(text, ""))
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		lines[i] = unquote(line)
	}
	return printable(strings.Join(lines, "\n"))
}

// colours are the codes that a terminal leaves in what is copied from it.
var colours = regexp.MustCompile("\x1b\\[[0-9;]*[A-Za-z]")

// fromWindows reads the bytes that are no UTF-8 as Windows-1252.
func fromWindows(text string) string {
	var b strings.Builder
	for i, r := range text {
		if r == utf8.RuneError && text[i] != "\ufffd"[0] {
			r = charmap.Windows1252.DecodeByte(text[i])
		}
		b.WriteRune(r)
	}
	return b.String()
}

// visible drops what takes no room, and makes a space of all that look like one.
func visible(r rune) rune {
	switch {
	case r == '\n' || r == '\t':
		return r
	case unicode.In(r, unicode.Cf, unicode.Cc):
		return -1
	case unicode.Is(unicode.Zs, r):
		return ' '
	case unicode.In(r, unicode.Zl, unicode.Zp):
		return '\n'
	}
	return r
}

// quoted is the mark with which mail quotes a line; some put a name or initials before it.
var quoted = lazy.Regexp(`^[ \t]*[A-Za-z]{0,10}> ?`)

// unquote removes the marks of all quotations: "> Ben> text".
func unquote(line string) string {
	for mark := quoted().FindString(line); mark != ""; mark = quoted().FindString(line) {
		line = line[len(mark):]
	}
	return line
}

var (
	escape = lazy.Regexp(`=[0-9A-F]{2}`)
	broken = lazy.Regexp(`(?m)=[ \t]*\n`)
)

// printable undoes quoted-printable: "=3D" for a character, and "=" before a line end that
// is none. In such a text no other "=" stands, and lines are broken when they are long;
// base64, whose last line may end with "=", is broken earlier.
func printable(text string) string {
	plain := escape().ReplaceAllString(broken().ReplaceAllString(text, ""), "")
	if strings.Contains(plain, "=") {
		return text
	}
	const least = 70 // of the 76 that a line may have
	soft := false
	for line := range strings.Lines(text) {
		line = strings.TrimRight(line, " \t\n")
		soft = soft || strings.HasSuffix(line, "=") && len(line) >= least
	}
	if !soft && !escape().MatchString(text) {
		return text
	}
	text = broken().ReplaceAllString(text, "")
	text = escape().ReplaceAllStringFunc(text, func(s string) string {
		return string([]byte{hex(s[1])<<4 | hex(s[2])})
	})
	return strings.Map(visible, strings.ReplaceAll(text, "\r\n", "\n"))
}

func hex(c byte) byte {
	if c >= 'A' {
		return c - 'A' + 10
	}
	return c - '0'
}

var signs = strings.NewReplacer(
	"‐", "-", "‑", "-", "‒", "-", "–", "-", "—", "-", "―", "-", "−", "-", "⁃", "-",
	"“", `"`, "”", `"`, "„", `"`, "‟", `"`, "«", `"`, "»", `"`, "″", `"`,
	"‘", "'", "’", "'", "‚", "'", "‛", "'", "′", "'", "´", "'", "`", "'", "‹", "'", "›", "'",
	"⁄", "/", "∕", "/",
)

// Plain returns a code, a word or a number in the characters of a keyboard: typographic
// dashes and quotes, ligatures, and the wide digits of Asian keyboards become plain ones,
// and what nobody sees is gone. Quotes and spaces around it are, too.
func Plain(s string) string {
	s = signs.Replace(norm.NFKC.String(signs.Replace(strings.Map(visible, s))))
	for {
		t := strings.TrimSpace(s)
		if len(t) >= 2 && t[0] == t[len(t)-1] && (t[0] == '"' || t[0] == '\'') {
			t = t[1 : len(t)-1]
		}
		if t == s {
			return s
		}
		s = t
	}
}
