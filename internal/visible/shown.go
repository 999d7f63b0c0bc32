package visible

import (
	"slices"
	"strconv"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// Shows reports whether a text that was typed is the name of a file, or looks as that name does where it
// is shown: with accents in either Unicode form, with the escapes of Text or of a quoted string, or with
// the replacement character that JSON has for bytes that are not text.
func Shows(text, name string) bool {
	if text == name || Unmistakable(text) {
		return text == name
	}
	if text = norm.NFC.String(text); text == norm.NFC.String(strings.ToValidUTF8(name, "\uFFFD")) || text == norm.NFC.String(name) {
		return true
	}
	if !strings.Contains(text, `\`) {
		return false
	}
	quoted := strconv.Quote(name)
	return text == norm.NFC.String(Text(name)) || text == norm.NFC.String(quoted[1:len(quoted)-1])
}

// OtherForms returns, in Unicode's NFC, the texts beside a name itself that may show it. Most names have none.
func OtherForms(name string) []string {
	if !strings.ContainsFunc(name, func(r rune) bool { return r < ' ' || r > '~' || r == '\\' || r == '"' }) {
		return nil
	}
	quoted := strconv.Quote(name)
	forms := []string{name, strings.ToValidUTF8(name, "\uFFFD"), Text(name), quoted[1 : len(quoted)-1]}
	for i, form := range forms {
		forms[i] = norm.NFC.String(form)
	}
	return slices.DeleteFunc(slices.Compact(forms), func(form string) bool { return form == name })
}

// Unmistakable reports whether a text shows no name but itself: it is ASCII without a backslash.
func Unmistakable(text string) bool {
	for i := range len(text) {
		if text[i] > '~' || text[i] == '\\' {
			return false
		}
	}
	return true
}
