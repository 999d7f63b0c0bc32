package typed

import (
	"regexp"
	"strings"

	"holdfast/internal/lazy"
)

var (
	// symbology is what scanners write before a code's text: zbar's name, or an AIM identifier.
	symbology = lazy.Regexp(`(?m)^(QR-Code:|\]Q[0-9])`)
	// joined is a kit, a share or a card that has lost its line ends.
	joined = lazy.Regexp(`(?i)(phrase|share): .*vault: baf|vault: baf.*bootstrap: /`)
	// lineStart is how the lines of such a text begin.
	lineStart = lazy.Regexp(`(?i)(phrase|share|vault|network|name|bootstrap|pointer): |On any machine`)
	// placed is the vault and the network, which a list of addresses lacks.
	placed = lazy.Regexp(`vault:\s+baf\w+\s+network:`)
	// refilled are the ends of values and the keys behind them, in a paragraph that was wrapped anew.
	refilled = []*regexp.Regexp{
		regexp.MustCompile(`(\w +)(vault:\s+baf\w{56}\s+network:)`),
		regexp.MustCompile(`(vault:\s+baf\w+ +)(network:)`),
		regexp.MustCompile(`(network:\s+\S+ +)(name:)`),
		regexp.MustCompile(`([\pL\d][.)]? +)(bootstrap:\s+/)`),
	}
	// spelledEnd is a line end as an application may spell it.
	spelledEnd = strings.NewReplacer(`\r\n`, "\n", `\n`, "\n")
)

// Scanned returns the text of a kit, a share or a card with the lines that it had before a QR scanner read it.
// Scanners add a prefix, and replace line ends with spaces, tabs, "\n" or nothing. It also parts the
// lines that a mail program has run together. Other texts stay as they are.
func Scanned(text string) string {
	lines := strings.Split(symbology().ReplaceAllString(text, ""), "\n")
	for i, line := range lines {
		if joined().MatchString(line) {
			lines[i] = lineStart().ReplaceAllString(spelledEnd.Replace(line), "\n$0")
		}
	}
	text = strings.Join(lines, "\n")
	if !placed().MatchString(text) {
		return text
	}
	for _, key := range refilled {
		text = key.ReplaceAllString(text, "$1\n$2")
	}
	return text
}
