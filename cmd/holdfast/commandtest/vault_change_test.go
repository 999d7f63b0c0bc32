//go:build slow

package commandtest

import (
	"errors"
	"strings"
	"testing"

	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/statuscmd"
	"holdfast/cmd/holdfast/vaultcmd"
	"holdfast/erasure"
	"holdfast/health"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/holders"
	"holdfast/vault/replica"
	"holdfast/vault/status"
)

// A vault whose code members accept no backup with is not called safe, and the command that ends
// that is named: by status, and by a backup.
func TestCodeThatTakesNoBackup(t *testing.T) {
	ch := ledger.Charter{Members: make([]ledger.Member, 10), Code: ledger.Code{K: 2, N: 4}}
	cause := errors.New("members accept no backup with this erasure code")
	st := status.Status{Voters: replica.Voters{Members: 10, Quorum: 7, Able: 10}, Room: holders.Room{Shards: 4, Needed: 5, Code: cause, Codes: []erasure.Code{{K: 4, N: 10}}}}
	standing := poll.Standing{Freshness: ledger.FreshProven, Answers: 10, Members: 10}
	got := statuscmd.Headline(st.Findings(standing), st, ch, standing, health.PlanFor)
	if !strings.HasPrefix(got.String(), "not safe: no backup is possible: "+cause.Error()) || !strings.HasSuffix(got.String(), "next: holdfast vault change --code 4/10 --phrase-file KIT") {
		t.Errorf("status: %s", got)
	}
	if e := exit.Explain(errors.Join(holders.ErrNoBackups, holders.ErrCode)); e.Exit != exit.Config || !strings.Contains(e.Hint.String(), "holdfast vault change --phrase-file KIT") {
		t.Errorf("backup: %+v", e)
	}
	for _, f := range []vaultcmd.ChangeFlags{{ExpiryNewer: -1}, {Code: "2/4", ExpiryNewer: -1}} {
		if c, err := f.Change(); err != nil || c.Coded != (f.Code != "") {
			t.Errorf("--code %q: named is %v, %v", f.Code, c.Coded, err)
		}
	}
}

// Automatic expiry that a change introduces leaves as many newer snapshots as that of a new vault,
// unless another number is given: the last ones of a machine that is off do not go.
func TestExpiryThatIsIntroduced(t *testing.T) {
	const day = 24 * 3600
	for name, c := range map[string]struct {
		flags       vaultcmd.ChangeFlags
		before, now ledger.Expiry
	}{
		"introduced":             {vaultcmd.ChangeFlags{ExpiryAfter: "90d", ExpiryNewer: -1}, ledger.Expiry{}, ledger.Expiry{After: 90 * day, Newer: 7}},
		"introduced with number": {vaultcmd.ChangeFlags{ExpiryAfter: "90d"}, ledger.Expiry{}, ledger.Expiry{After: 90 * day}},
		"changed":                {vaultcmd.ChangeFlags{ExpiryAfter: "90d", ExpiryNewer: -1}, ledger.Expiry{After: day, Newer: 2}, ledger.Expiry{After: 90 * day, Newer: 2}},
		"ended":                  {vaultcmd.ChangeFlags{ExpiryAfter: "0", ExpiryNewer: -1}, ledger.Expiry{After: day, Newer: 2}, ledger.Expiry{}},
		"something else":         {vaultcmd.ChangeFlags{Trash: "8d", ExpiryNewer: -1}, ledger.Expiry{}, ledger.Expiry{}},
	} {
		change, err := c.flags.Change()
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		ch := ledger.Charter{Expiry: c.before}
		if err := change.Alter(&ch); err != nil || ch.Expiry != c.now {
			t.Errorf("%s: %+v, %v", name, ch.Expiry, err)
		}
	}
}
