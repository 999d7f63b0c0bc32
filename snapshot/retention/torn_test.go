package retention_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"holdfast/snapshot/retention"
)

// The words are those of content. With torn, the database /db has failed the backup; with accepted, it is torn and has not.
func TestLastSoundCopyStays(t *testing.T) {
	for nights, want := range map[string]string{
		",, torn, torn":      "13",
		", torn,":            "2",
		", accepted":         "1",
		", accepted, torn":   "02",
		", /db, x/db, torn":  "03",
		", -/db, torn":       "2",
		"torn, torn":         "1",
		", ?, torn, torn, ?": "034",
	} {
		var group []retention.Snapshot
		for i, night := range strings.Split(nights, ",") {
			words := strings.Fields(night)
			s := retention.Snapshot{ID: fmt.Sprint(i), Number: int64(i + 1), Partial: slices.Contains(words, "?"), Content: content(words)}
			switch strings.TrimSpace(night) {
			case "torn":
				s.Torn, s.TornFailed = []string{"/db"}, []string{"/db"}
			case "accepted":
				s.Torn = []string{"/db"}
			case "/db":
				s.Lacks = words
			}
			group = append(group, s)
		}
		if got := strings.Join(staying(retention.Policy{Last: 1}.Apply(group)), ""); got != want {
			t.Errorf("%q: %s stay, want %s", nights, got, want)
		}
	}
}
