package guarding

import (
	"fmt"
	"strings"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/health"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/status"
)

// PrintShares says which guardians have confirmed that they have their shares, for the
// shares of the charter in force, and how long ago.
func PrintShares(a *cli.App, ch ledger.Charter, st status.Status) {
	if len(ch.Secret) == 0 {
		return
	}
	if st.GuardiansErr != nil {
		a.Printf("shares: the guardians' confirmations could not be fetched: %s\n", health.Reason(st.GuardiansErr))
		return
	}
	a.Printf("%v\n", SharesLine(ch, st.Guardians))
	for _, g := range st.Guardians {
		if !g.Time.IsZero() {
			a.Printf("  %s %s\n", g.Name, ConfirmedText(g, st.Asked))
		}
	}
}

// ConfirmedText says when a guardian has confirmed, and what is wrong with that.
func ConfirmedText(g requests.Confirmed, now time.Time) string {
	text := "confirmed " + prose.Age(g.Time, now) + " ago"
	switch {
	case g.Time.IsZero():
		return "not confirmed"
	case g.Outdated:
		return "has an older holdfast that cannot read this vault: ask them to update it, and to confirm again"
	case g.Reads < ledger.CharterV2:
		text += ", with an older holdfast that cannot watch an upgraded vault"
	}
	return text + prose.Mark(g.Old(now), ": ask again")
}

// SharesLine says in one line how many guardians have confirmed their shares, and names
// those who have not.
func SharesLine(ch ledger.Charter, all []requests.Confirmed) remedy.Remedy {
	silent := unconfirmed(all)
	text := fmt.Sprintf("shares: %d of %s confirmed", len(all)-len(silent), prose.Plural(len(all), "guardian"))
	if len(silent) == 0 {
		return remedy.Remedy{Text: text}
	}
	text += fmt.Sprintf("; not yet: %s", strings.Join(silent, ", "))
	if have := len(all) - len(silent); have < int(ch.Threshold) {
		text += fmt.Sprintf("; recovery is unverified until %d have confirmed", ch.Threshold)
	}
	return remedy.Stepf("%s; next, each of them runs: %v", text, remedy.Command{"guardian", "confirm", "--key", "FILE"})
}

// unconfirmed names those who have not confirmed the shares of today.
func unconfirmed(all []requests.Confirmed) []string {
	names := []string{}
	for _, g := range all {
		if !g.Counts() {
			names = append(names, g.Name)
		}
	}
	return names
}
