//go:build slow

package ui

import (
	"testing"

	"holdfast/cmd/holdfast/internal/app/overview"
	"holdfast/ledger"
	"holdfast/vault/replica"
	"holdfast/vault/status"
)

func TestVaultWithoutAQuorumSaysThatBackupsHaveStopped(t *testing.T) {
	f := overview.Facts{
		Rights: ledger.Full, Verdict: status.VerdictMissing, Voters: replica.Voters{Members: 5, Quorum: 4, Able: 3},
		Next: status.Step{Kind: status.StepBringBack, Names: []string{"bakery", "books"}},
	}
	if c := stoppedConcern(&vaultState{}, f); !hasStopped(f) || c.Text.Key != "backups_stopped" || len(c.Buttons) != 1 {
		t.Errorf("a shop that has its machine reads %+v", c)
	}
	f.Rights = ledger.Read
	if c := stoppedConcern(&vaultState{}, f); c.Next.Key != "backups_stopped_recovered" {
		t.Errorf("a recovered machine reads %+v", c)
	}
	f.Verdict = status.VerdictLost
	if hasStopped(f) {
		t.Error("the stop hides that data is lost")
	}
}
