//go:build slow

package newstext

import (
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
)

func TestCommitsAreNoSnapshots(t *testing.T) {
	for commits, want := range []string{"2 snapshots", "1 snapshot and 1 bucket commit", "2 bucket commits"} {
		k := requests.Case{Request: ledger.Request{Kind: ledger.RequestRelease, Targets: make([]ident.CID, 2)}, Commits: commits}
		if got := Subject(k); got != want {
			t.Errorf("%q, not %q", got, want)
		}
	}
}
