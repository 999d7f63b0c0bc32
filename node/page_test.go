package node

import (
	"strings"
	"testing"

	"holdfast/internal/remedy"
	"holdfast/node/backupwatch"
)

// The sentence on top says the worst first.
func TestSentence(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		status      Status
		class, text string
	}{
		{Status{Peers: 3}, classGood, "nothing to do"},
		{Status{}, classWatch, "no other node"},
		{Status{Peers: 3, Vaults: []VaultStatus{{Custody: &CustodyStatus{Lost: 2}}}}, classWatch, "cannot be rebuilt"},
		{Status{Alerts: []Alert{{Severity: Info, Text: "away"}}}, classWatch, "Away."},
		{Status{Alerts: []Alert{{Severity: Warning, Text: "soon.", Hint: "renew"}, {Severity: Info}}}, classWatch, "Soon. Renew."},
		{Status{Skew: -3600, ClockBad: true, Alerts: []Alert{{Severity: Warning}}}, classBad, "−1 h 0 min"},
		{Status{ClockBad: true, Alerts: []Alert{{Severity: Critical, Text: "no marker"}}}, classBad, "No marker."},
		{Status{State: StateStopping, Alerts: []Alert{{Severity: Critical}}}, classStill, "is stopping"},
	} {
		if got := judge(c.status); got.Class != c.class || !strings.Contains(got.Text, c.text) {
			t.Errorf("%+v: %+v", c.status, got)
		}
	}
	for seconds, want := range map[float64]string{0: "0 ms", 0.5: "+500 ms", -2: "−2 s"} {
		if got := offset(seconds); got != want {
			t.Errorf("%v: %s", seconds, got)
		}
	}
}

func TestPageBeginsWithTheNetworksTrouble(t *testing.T) {
	down := backupwatch.Finding{Text: "2 of 5 operators cannot be reached", NeedsPerson: true, Next: remedy.Stepf("ask them")}
	calm, broken := sentence{classGood, "Nothing to do."}, sentence{classBad, "The disk is gone."}
	if got := withNetwork(calm, down); got.Class != classWatch || !strings.Contains(got.Text, down.Text) {
		t.Errorf("a healthy node: %v", got)
	}
	if withNetwork(broken, down) != broken || withNetwork(calm, backupwatch.Finding{Text: "all is well"}) != calm {
		t.Error("the node's own verdict is lost")
	}
}
