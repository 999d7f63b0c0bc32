//go:build slow

package cli

import (
	"slices"
	"testing"
	"time"

	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/vault/holders"
)

// A watch that looks every day forwards an end four times before it, and once a month after it.
func TestEndsAreNewsAtEachStage(t *testing.T) {
	end := time.Date(2030, 6, 15, 12, 0, 0, 0, time.UTC)
	seen := map[string]bool{}
	var told []int
	for left := 100; left > -40; left-- {
		now := end.Add(time.Hour).AddDate(0, 0, -left)
		e, due := holders.NewEnd(holders.EndCertificate, ledgertest.Key("operator").Public(), "anna", end, now)
		if id := EndNews([]holders.End{e}, ledger.Charter{}, now)[0].ID; due && !seen[id] {
			seen[id], told = true, append(told, left)
		}
	}
	if want := []int{60, 30, 7, 1, 0, -16}; !slices.Equal(told, want) {
		t.Errorf("told with %v days left, not %v", told, want)
	}
}
