//go:build slow

package statuscmd

import (
	"strings"
	"testing"

	"holdfast/health"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/p2p/poll"
	"holdfast/vault/replica"
	"holdfast/vault/status"
)

// Three operators hold what was stored before the vault grew to eight members.
func TestSmallerMarginOfOlderData(t *testing.T) {
	ch := ledger.Charter{Members: make([]ledger.Member, 8)}
	for withstands, want := range map[int]string{1: "any 1 more operator may be lost, not 2 as for new data", 2: "any 2 more operators may be lost; "} {
		f := status.Findings{Segments: 1, Shards: 8, Margin: status.SafeMargin(ch, withstands), Freshness: ledger.FreshProven, Accepts: true}
		if got := Headline(f, status.Status{Withstands: withstands}, ch, poll.Standing{}, health.PlanFor); !strings.Contains(got.String(), want) {
			t.Errorf("%d may be lost: %s", withstands, got)
		}
	}
}

// A vault that takes no backup is not called safe, however whole its shards are.
func TestNoBackupIsNotSafe(t *testing.T) {
	whole := status.Status{Report: custody.Report{Segments: 1, Shards: 8, Live: 8}}
	standing := poll.Standing{Freshness: ledger.FreshProven, Answers: 8, Members: 8}
	lost := func(n int) replica.Voters {
		return replica.Voters{Members: 8, Quorum: 6, Able: 8 - n, Lost: make([]replica.LostMember, n)}
	}
	for n, want := range []struct{ begin, warning string }{
		{"every byte is safe", "if 3 more operators lose their votes, no backup is possible"},
		{"every byte is safe", "if 2 more operators lose their votes, no backup is possible"},
		{"every byte is safe", "if one more operator loses its votes, no backup is possible"},
		{"not safe: no backup is possible now: 5 of 8 operators vote, and 6 are needed", "no backup is possible any more"},
	} {
		st := whole
		st.Voters = lost(n)
		if got := safety(st.Findings(standing), st, ledger.Charter{}, standing, health.PlanFor); !strings.HasPrefix(got.String(), want.begin) {
			t.Errorf("%d lost: %s", n, got)
		}
		if got := health.UntilStuck(st.Voters); !strings.HasPrefix(got, want.warning) {
			t.Errorf("%d lost: %s", n, got)
		}
		fields := proofFieldsOf(st, standing)
		if safe := n < 3; fields.Safe != safe || fields.AcceptsBackups != safe || fields.VotesMayBeLost != max(2-n, 0) {
			t.Errorf("%d lost: %v", n, fields)
		}
	}
}
