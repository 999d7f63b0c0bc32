package node

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"holdfast/ledger/ledgertest"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodetest"
)

// An operator whose clock is years ahead is still on the roster, and one whose time there is over is
// told so by a clock of 1970 as well.
func TestRosterIsJudgedByOthersClocks(t *testing.T) {
	t.Parallel()
	key, now := ledgertest.Key("operator").Public(), ledgertest.Start()
	path := filepath.Join(t.TempDir(), "roster.toml")
	text := fmt.Sprintf("[[operator]]\nkey = %q\nname = \"example\"\nuntil = %s\n", key, now.AddDate(1, 0, 0).Format(time.RFC3339))
	must(t, os.WriteFile(path, []byte(text), 0o600))
	for name, c := range map[string]struct {
		clock, others time.Time
		told          bool
	}{
		"ahead":                  {now.AddDate(3, 0, 0), now, false},
		"behind, and it is over": {now.AddDate(-50, 0, 0), now.AddDate(2, 0, 0), true},
		"right":                  {now, now, false},
	} {
		own := func() time.Time { return c.clock }
		n := &Node{now: own, policy: nodetest.Policy(t, nodeconfig.Config{Admission: nodeconfig.AdmissionRoster, Roster: path}, own)}
		ahead := c.clock.Sub(c.others)
		list := n.alerts(Status{State: StateServing, Expires: c.others.Add(identity.CertificateLife), Peers: 3, Skew: ahead.Seconds(), ClockBad: ahead != 0})
		if told := len(list) == 1 && list[0].Category == "roster"; told != c.told || !told && len(list) > 0 {
			t.Errorf("%s: %+v", name, list)
		}
	}
}
