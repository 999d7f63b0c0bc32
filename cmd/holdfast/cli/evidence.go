package cli

import (
	"fmt"

	"holdfast/health"
	"holdfast/vault/status"
)

// evidenceMessage is printed by status for each pair of entries that were signed for one place in the ledger.
type evidenceMessage struct {
	Lane    string   `json:"lane"`    // the device's key
	Device  string   `json:"device"`  // its name
	Height  int64    `json:"height"`  // the place among the device's entries
	Attempt int64    `json:"attempt"` // the round of voting for that place
	Entries []string `json:"entries"` // the IDs of the two
	Members []string `json:"members"` // that have voted for both; none if only the device has signed both
	Proof   string   `json:"proof"`   // in hexadecimal; it can be verified with the charter alone
}

func (evidenceMessage) MessageType() string { return "evidence" }

// PrintEvidence says loudly who has signed two entries for one place. With --json the
// proof is in it: hexadecimal bytes that anyone verifies with the charter.
func (a *App) PrintEvidence(all []status.Accusation) {
	for _, e := range all {
		a.Report(evidenceMessage{
			Lane: e.Place.Lane.String(), Device: e.Device, Height: e.Place.Height, Attempt: e.Place.Attempt,
			Entries: []string{e.Entries[0].Hex(), e.Entries[1].Hex()}, Members: e.Members, Proof: fmt.Sprintf("%x", e.Proof),
		}, func() {
			label := "note"
			if len(e.Members) > 0 {
				label = "ATTENTION"
			}
			a.Printf("%s: %s\n", label, health.Accusation(e))
		})
	}
}
