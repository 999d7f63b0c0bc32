package logsetup

import (
	"errors"
	"strings"
	"testing"

	"holdfast/erasure"
)

func usualSite() Site {
	return Site{History: 90 * day, Code: erasure.Code{K: 2, N: 4}, Room: 10e9, HasRoom: true}
}

func TestEachRefusalOfASiteNamesItsReason(t *testing.T) {
	disk := t.TempDir()
	for want, change := range map[string]func(*Site, *Need){
		"":                    func(*Site, *Need) {},
		"--churn":             func(s *Site, _ *Need) { s.Churns = true },
		"no automatic expiry": func(s *Site, _ *Need) { s.History = 0 },
		"job usb unmounts":    func(s *Site, _ *Need) { s.UnmountedBy = "usb" },
		"database's disk":     func(s *Site, _ *Need) { s.Store = []string{disk + "/not/made/yet"} },
		"has room for":        func(s *Site, n *Need) { n.Space = s.Room + 1 },
		"elsewhere":           func(s *Site, _ *Need) { s.NoGateway = &Refusal{Why: "elsewhere"} },
	} {
		site, need := usualSite(), Need{Folders: []string{disk}, Space: 1e9}
		change(&site, &need)
		err := site.Check(need)
		refusal, isRefused := errors.AsType[*Refusal](err)
		if isRefused != (want != "") {
			t.Errorf("want %q: %v", want, err)
		} else if isRefused && !strings.Contains(refusal.Why, want) {
			t.Errorf("want %q: %v", want, err)
		}
	}
}

func TestAKeyNeedsNoGatewayHere(t *testing.T) {
	site := usualSite()
	site.NoGateway = &Refusal{Why: "elsewhere"}
	if err := site.Check(Need{HasKey: true}); err != nil {
		t.Error(err)
	}
}

// The figures for records are those of the specification: 0.8 GB if idle, and 9 GB besides the log if always busy.
func TestTheEstimateCountsRecordsLogAndBases(t *testing.T) {
	for _, c := range []struct {
		name        string
		facts       Facts
		least, most int64
	}{
		{"idle and empty", Facts{}, 0.7e9, 0.9e9},
		{"idle, of 3 GB", Facts{Size: 3e9}, 20e9, 30e9},
		{"a GB of log a day", Facts{LogPerDay: 1e9}, 9e9 + 60e9, 9e9 + 70e9},
	} {
		if got := c.facts.Space(usualSite()); got < c.least || got > c.most {
			t.Errorf("%s: %d bytes", c.name, got)
		}
	}
	withStates := usualSite()
	withStates.States = 19
	if more := float64(Facts{}.Space(withStates)) / float64(Facts{}.Space(usualSite())); more < 1.5 || more > 1.6 {
		t.Errorf("the monthly states multiply it by %.2f", more)
	}
}

func TestALoadOfDataIsNoDailyGrowth(t *testing.T) {
	if young, old := perDay(7e9, 0), perDay(70e9, 70*day); young != 1e9 || old != 1e9 {
		t.Errorf("%d and %d bytes a day", young, old)
	}
}
