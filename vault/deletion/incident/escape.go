package incident

import (
	"fmt"
	"strings"
)

// This file holds how foreign text is written. Its output is part of version 1, so it uses neither
// the Unicode tables nor the HTML escaping of the Go release: both change from time to time.

// quote marks foreign text, which can then neither end its quotation nor hide anything.
func quote(s string) string {
	var b strings.Builder
	for _, r := range s {
		switch {
		case r == '\\' || r == '"':
			b.WriteString(`\` + string(r))
		case !misleads(r):
			b.WriteRune(r)
		case r > 0xffff:
			fmt.Fprintf(&b, `\U%08x`, r)
		default:
			fmt.Fprintf(&b, `\u%04x`, r)
		}
	}
	return `"` + strings.NewReplacer("''", `\'\'`, "’’", `\’\’`, "‘‘", `\‘\‘`).Replace(b.String()) + `"`
}

// misleads reports whether r is invisible, changes the layout, or resembles a double quotation mark.
func misleads(r rune) bool {
	for _, span := range [...][2]rune{
		// controls, format characters, separators, variation selectors and other ignorable code points
		{0, 0x1f}, {0x7f, 0x9f}, {0xad, 0xad}, {0x34f, 0x34f}, {0x600, 0x605}, {0x61c, 0x61c}, {0x6dd, 0x6dd},
		{0x70f, 0x70f}, {0x890, 0x891}, {0x8e2, 0x8e2}, {0x115f, 0x1160}, {0x17b4, 0x17b5}, {0x180b, 0x180f},
		{0x200b, 0x200f}, {0x2028, 0x202e}, {0x2060, 0x206f}, {0x2800, 0x2800}, {0x3164, 0x3164}, {0xfe00, 0xfe0f},
		{0xfeff, 0xfeff}, {0xffa0, 0xffa0}, {0xfff0, 0xfffb}, {0x110bd, 0x110bd}, {0x110cd, 0x110cd},
		{0x13430, 0x1343f}, {0x1bca0, 0x1bca3}, {0x1d173, 0x1d17a}, {0xe0000, 0xe0fff},
		// quotation marks and their look-alikes
		{0x2ba, 0x2ba}, {0x2dd, 0x2dd}, {0x2ee, 0x2ee}, {0x2f6, 0x2f6}, {0x5f4, 0x5f4}, {0x201c, 0x201d}, {0x201f, 0x201f},
		{0x2033, 0x2033}, {0x2036, 0x2036}, {0x275d, 0x275e}, {0x3003, 0x3003}, {0x301d, 0x301e}, {0xff02, 0xff02},
	} {
		if span[0] <= r && r <= span[1] {
			return true
		}
	}
	return false
}

// newEscaper returns the escaping for the text of an HTML element or a quoted attribute.
func newEscaper() *strings.Replacer {
	return strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;", `"`, "&#34;", "'", "&#39;")
}
