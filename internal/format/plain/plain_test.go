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

func TestErrorKeepsThePlainLinks(t *testing.T) {
	for text, want := range map[string]string{
		"restore a.txt: read chunk 12: data is lost: shard 0: not found\nshard 1: not found": "restore a.txt: data is lost: not found",
		"open /srv/members: permission denied":                                               "open /srv/members: permission denied",
		"open /srv/club members: no such job: ledger":                                        "open /srv/club members: no such job: ledger",
		"too many: at most 20 members":                                                       "too many: at most 20 members",
		"bad segment":                                                                        "bad segment",
		"twice\ntwice":                                                                       "twice\ntwice",
	} {
		if got := Error(text); got != want {
			t.Errorf("Error(%q) = %q, want %q", text, got, want)
		}
	}
}
