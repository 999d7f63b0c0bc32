package deleting

import (
	"fmt"
	"strings"

	"holdfast/cmd/holdfast/cli"
	"holdfast/health/newstext"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
)

func PrintCase(a *cli.App, k requests.Case, ch ledger.Charter) {
	a.Report(CaseMessageOf(k, ch), func() {
		state, why := StateOf(a, k)
		if why != "" {
			why = "  (" + why + ")"
		}
		if all := newstext.Wanted(k, ch); len(all) > 0 {
			why += "  changes: " + strings.Join(all, ", ")
		}
		if k.Request.Reason != "" { // last and quoted, so that it cannot pose as a change
			why += fmt.Sprintf("  reason: %q", k.Request.Reason)
		}
		// The bar keeps a long reason from posing as one of the facts below it.
		subject := newstext.Subject(k)
		if k.Request.Kind == ledger.RequestCharter && !k.Request.Rescues() { // a released column
			subject = a.Column("a new charter", subject)
		}
		a.PrintFolded(UnderLine+"| ", fmt.Sprintf("%s  %-9s  %-14s  asked for by %s at %s%s", k.ID()[:8], state, subject,
			newstext.Asker(k, ch), typed.FormatTime(ledger.Time(k.Request.Clock)), why))
	})
}

// StateOf returns the state of a case and its reason, as they are printed. A terminal reads that a change was carried
// out, or a request vetoed, where members, pipes and JSON call it void.
func StateOf(a *cli.App, k requests.Case) (state, why string) {
	if k.Enacted {
		return a.Column(string(k.State), "done"), "it was carried out"
	}
	if k.State == ledger.StateVoid && k.EndedBy != "" {
		return a.Column(string(k.State), string(ledger.StateVetoed)), "vetoed by " + k.EndedBy
	}
	if k.State == ledger.StateCertified && a.OmitsNetworkRows() {
		return "done", k.Why
	}
	return string(k.State), k.Why
}
