package prose

import (
	"strings"
	"testing"
)

func TestFold(t *testing.T) {
	for _, c := range []struct {
		line  string
		width int
		want  string
	}{
		{"every byte is safe", 0, "every byte is safe"},
		{"every byte is safe", 10, "every byte|> is safe"},
		{"  a  b   long", 7, "  a  b|> long"},
		{"unbreakable word", 4, "unbreakable|> word"},
		{"备份 备份 备份", 9, "备份 备份|> 备份"},
		{"to stop it: holdfast guardian veto 1a; or wait", 20, "to stop it:|> holdfast guardian veto 1a;|> or wait"},
		{"holdfast status shows it", 15, "holdfast status|> shows it"},
		{"until 2027-01-05 13:35:00, at most", 18, "until|> 2027-01-05 13:35:00,|> at most"},
		{"     ", 2, "     "},
	} {
		if got := strings.Join(Fold(c.line, "> ", c.width), "|"); got != c.want {
			t.Errorf("%q in %d columns: %q, not %q", c.line, c.width, got, c.want)
		}
	}
}
