package backupwatch

import (
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

func TestANewcomerShowsWhatMostMembersSay(t *testing.T) {
	vault := ident.SumDagCBOR(nil)
	says := func(state State, ago time.Duration) Judgement {
		return Judgement{State: string(state), Last: ledger.Millis(monday.Add(-ago)), Vault: vault, Level: "whole", StopAfter: 2, GoneAfter: 4}
	}
	r := &Report{Time: monday, Participants: []Participant{
		{Label: "cafe", Fingerprint: "c", State: Elsewhere, Vaults: []Vault{{ID: vault.String(), Bytes: 7}}},
		{Label: "books", Fingerprint: "b", State: Missed},
		{Label: "deli", Fingerprint: "d", State: Elsewhere},
	}}
	r.Borrow(map[string][]Judgement{
		"c": {says(OnTime, 0), says(Silent, 5*day), says(Silent, 5*day)},
		"b": {says(OnTime, 0)},
		"d": {says("\x1b[2J", 0)},
	})
	cafe := r.Participants[0]
	if cafe.State != Silent || !cafe.ByOthers || len(cafe.Vaults) != 1 {
		t.Fatalf("one member's word hides a silence: %+v", cafe)
	}
	if v := cafe.Vaults[0]; v.Bytes != 7 || v.Margin.DataGoneAfter != 4 || !v.LastBackup.Equal(monday.Add(-5*day)) {
		t.Errorf("its vault is shown as %+v", v)
	}
	if books, deli := r.Participants[1].State, r.Participants[2].State; books != Missed || deli != Elsewhere {
		t.Errorf("the others are %s and %s", books, deli)
	}
}
