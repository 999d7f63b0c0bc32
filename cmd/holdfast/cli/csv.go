package cli

import (
	"strings"

	"holdfast/internal/lazy"
	"holdfast/internal/visible"
)

var (
	// plainWords is text that no spreadsheet converts: it begins with a letter, and has no digit, as every date has.
	plainWords = lazy.Regexp(`^(\pL\PN*)?$`)
	// truths are the words that spreadsheets in common languages read as a Boolean.
	truths = lazy.Regexp(`(?i)^(true|false|wahr|falsch|vrai|faux|verdadero|verdadeiro|vero|falso|waar|onwaar) *$`)
	// laterFormula would begin a cell where the list separator is a semicolon.
	laterFormula = lazy.Regexp(`;([\pZ"]*[-=+@])`)
)

// TextCell returns a CSV field that stays text in a spreadsheet. Quotes alone do not ensure that, so all
// but plain words get an apostrophe in front.
func TextCell(text string) string {
	text = laterFormula().ReplaceAllString(visible.Text(text), ";'$1")
	if !plainWords().MatchString(text) || truths().MatchString(text) {
		text = "'" + text
	}
	if strings.ContainsAny(text, `",; `) {
		return `"` + strings.ReplaceAll(text, `"`, `""`) + `"`
	}
	return text
}
