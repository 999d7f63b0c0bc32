package failure

import "strings"

// Shorten leaves out the middle of a text of more than so many bytes, because an error ends with its cause.
func Shorten(text string, most int) string {
	const gap = " ... "
	if len(text) <= most {
		return text
	}
	half := (most - len(gap)) / 2
	return strings.ToValidUTF8(text[:half]+gap+text[len(text)-half:], "")
}
