//go:build slow

package statuscmd

import (
	"strings"
	"testing"
	"time"

	"holdfast/health"
	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/replica"
	"holdfast/vault/status"
)

// A vault is called empty only if nothing was ever in it. If all was deleted it says when and by
// which request, also when nothing can be brought back: that is no safe state.
func TestNothingIsStored(t *testing.T) {
	now, day := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC), 24*time.Hour
	gone := "not safe: every snapshot was deleted, and none can be brought back: 2 snapshots by request 154b69cb at " + typed.FormatTime(now.Add(-day)) + "; next: holdfast backup PATH"
	deleted := func(until time.Time) []requests.Deletion {
		return []requests.Deletion{{Request: ident.SumDagCBOR([]byte("request")), Snapshots: 2, At: now.Add(-day), Until: until}}
	}
	unknown := deleted(time.Time{})
	unknown[0].Unknown = true
	for _, c := range []struct {
		deleted []requests.Deletion
		fresh   ledger.Freshness
		want    string
		safe    bool
	}{
		{nil, ledger.FreshProven, "nothing is stored yet; next: holdfast backup PATH", true},
		{nil, ledger.FreshUnknown, "this machine knows of no snapshot, but only 4 members answered", false},
		{deleted(now.Add(time.Hour)), ledger.FreshProven, "not safe: every snapshot was deleted; until " + typed.FormatTime(now.Add(time.Hour)) + " this brings back 2 snapshots: holdfast trash undo ", false},
		{deleted(now.Add(-time.Hour)), ledger.FreshProven, gone, false},
		{unknown, ledger.FreshUnlessHidden, "not safe: every snapshot was deleted; too few members answered", false},
		{deleted(time.Time{}), ledger.FreshProven, gone, false},
	} {
		st := status.Status{Asked: now, Deleted: c.deleted, Voters: replica.Voters{Members: 4, Quorum: 3, Able: 4}}
		standing := poll.Standing{Freshness: c.fresh, Answers: 4, Members: 4}
		if got := safety(st.Findings(standing), st, ledger.Charter{}, standing, health.PlanFor); !strings.HasPrefix(got.String(), c.want) {
			t.Errorf("%s\nnot %s", got, c.want)
		}
		if fields := proofFieldsOf(st, standing); fields.Safe != c.safe {
			t.Errorf("%s: safe %v", c.want, fields.Safe)
		}
	}
}
