package retention_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/snapshot/retention"
)

// content is a snapshot as words: /p is lacking, -/p did not exist, x/p was excluded, and each + is
// a lacking path that is not named; * are unnamed ones without a count. With ? it is a checkpoint,
// and with = of the same run as the one before.
type content []string

func (c content) Covers(p string) bool { return !slices.Contains(c, "x"+p) }
func (c content) Has(p string) bool    { return !slices.Contains(c, "-"+p) }

func TestLastCopyStays(t *testing.T) {
	for nights, want := range map[string]string{
		",, /a, /a, /a /b, /a /b": "135",
		",, /a/x, /a/x, /a":       "134",
		", /a, /a/x":              "02",
		", /a,":                   "2",
		"-/a -/b, /a -/b, /a /b":  "2",
		", x/a, /a":               "02",
		",, + /a, + /a":           "13",
		", + -/a, /a":             "02",
		", + /a, + + /a":          "012",
		"+ /a, + /a, + + /a":      "12",
		", + /a, /b":              "012",
		", + /b, + + /b, + /a /b": "0123",
		",, * /a, * /a":           "123",
		", * /a, * /a,":           "3",
		"?, /a, /a":               "02",
		"?, ? =, /a":              "12",
		"?, = /a":                 "1",
		", ?, /a":                 "012",
		"?,, /a":                  "12",
		"? -/a, ? /a, /a":         "2",
		"? -/a, + /a":             "01",
	} {
		var group []retention.Snapshot
		var began time.Time
		for i, night := range strings.Split(nights, ",") {
			words := strings.Fields(night)
			lacks := slices.DeleteFunc(slices.Clone(words), func(w string) bool { return w[0] != '/' })
			if !slices.Contains(words, "=") {
				began = began.Add(time.Hour)
			}
			group = append(group, retention.Snapshot{ID: fmt.Sprint(i), Number: int64(i + 1), Began: began, Partial: slices.Contains(words, "?"), Lacks: lacks, LacksMore: strings.ContainsAny(night, "+*"), Uncounted: slices.Contains(words, "*"), Unread: int64(strings.Count(night, "+")), Content: content(words)})
		}
		if got := strings.Join(staying(retention.Policy{Last: 1}.Apply(group)), ""); got != want {
			t.Errorf("%q: %s stay, want %s", nights, got, want)
		}
	}
}
