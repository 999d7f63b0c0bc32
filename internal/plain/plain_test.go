package plain

import "testing"

func TestTermsCountOnlyAsWords(t *testing.T) {
	for text, want := range map[string]string{
		"2 of 4 members answered":                        "members",
		"fewer than k are left":                          "k",
		"it is in the Ledger.":                           "Ledger",
		"(a segment's end)":                              "segment",
		"add --bootstrap ADDR, or --add-member":          "",
		"open /srv/members/ledger.db, or members.csv":    "",
		"set `roster` in node.toml; choose a code K/N":   "",
		`remember the folder "members"; heads_seen is 2`: "",
	} {
		if got := Find(text); got != want {
			t.Errorf("Find(%q) = %q, want %q", text, got, want)
		}
	}
}
