package prose

import (
	"strings"
	"unicode"

	"golang.org/x/text/width"

	"holdfast/internal/visible"
)

// Fit makes a foreign text visible, and cuts or pads it to so many columns of a terminal.
func Fit(text string, columns int) string {
	text = visible.Text(text)
	runes, used := []rune(text), Columns(text)
	if used > columns {
		for used++; used > columns; runes = runes[:len(runes)-1] {
			used -= columnsOf(runes[len(runes)-1])
		}
		runes = append(runes, '…')
	}
	return string(runes) + strings.Repeat(" ", columns-used)
}

// Columns returns how many columns of a terminal a text takes.
func Columns(text string) (n int) {
	for _, r := range text {
		n += columnsOf(r)
	}
	return n
}

func columnsOf(r rune) int {
	switch kind := width.LookupRune(r).Kind(); {
	case unicode.In(r, unicode.Mn, unicode.Me, unicode.Cf):
		return 0
	case kind == width.EastAsianWide, kind == width.EastAsianFullwidth:
		return 2
	}
	return 1
}
