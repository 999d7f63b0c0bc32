package releasecmd

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/deleting"
	"holdfast/health/newstext"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/devices"
	"holdfast/vault/visit"
)

func ReleaseCommand(a *cli.App) *cobra.Command {
	c := &cobra.Command{
		Use: "release", Short: "list requests to delete, vote on them, and show their status",
		Example: "  holdfast release list\n  holdfast release show 1a2b3c4d\n  holdfast release veto 1a2b3c4d --key anna.key",
	}
	c.AddCommand(releaseList(a), releaseShow(a), releaseRun(a), releaseOpine(a, ledger.Approve), releaseOpine(a, ledger.Veto), releaseUndo(a))
	return cli.Group(c)
}

func releaseList(a *cli.App) *cobra.Command {
	var f access.VisitorFlags
	var all bool
	c := &cobra.Command{
		Use: "list", Short: "list open requests and completed deletions", Args: cli.Exactly(0),
		Example: "  holdfast release list\n  holdfast release list --all\n  holdfast release list --phrase-file kit.txt",
		RunE: func(c *cobra.Command, _ []string) error {
			return inDocket(c.Context(), a, f, func(d deleting.OpenDocket) error {
				cases, err := d.AllCases(c.Context())
				if err == nil {
					PrintCases(a, cases, d.Charter, all)
				}
				return err
			})
		},
	}
	f.Add(c)
	c.Flags().BoolVar(&all, "all", false, "also list requests that were vetoed or have failed")
	return c
}

// PrintCases prints a line for each case; without all only those that matter now.
func PrintCases(a *cli.App, cases []requests.Case, ch ledger.Charter, all bool) {
	open := 0
	newestFirst := func(x, y requests.Case) int { return y.AskedAt().Compare(x.AskedAt()) }
	for _, k := range slices.SortedStableFunc(slices.Values(cases), newestFirst) {
		if k.State.Open() {
			open++
		}
		if all || k.State.Open() || k.State == ledger.StateCertified {
			deleting.PrintCase(a, k, ch)
		}
	}
	if open == 0 {
		a.Say("no request is open")
		return
	}
	a.Say("%s open; next: %v", prose.Plural(open, "request"), remedy.Command{"release", "show", "REQUEST"})
}

func releaseShow(a *cli.App) *cobra.Command {
	var f access.VisitorFlags
	c := &cobra.Command{
		Use: "show REQUEST", Short: "show what a request would do, its approvals, and what it still needs", Args: cli.Exactly(1),
		Example: "  holdfast release show 1a2b3c4d",
		RunE: func(c *cobra.Command, args []string) error {
			return atCase(c.Context(), a, f, args[0], func(d deleting.OpenDocket, k requests.Case) error {
				var unfinished []devices.Unfinished
				if d.Session != nil {
					unfinished = devices.UnfinishedEntries(c.Context(), d.Session.Replica)
				}
				ShowCase(a, k, d.Charter, d.Facts(c.Context(), k)[0], unfinished)
				return nil
			})
		},
	}
	f.Add(c)
	return c
}

func ShowCase(a *cli.App, k requests.Case, ch ledger.Charter, f visit.Facts, unfinished []devices.Unfinished) {
	a.ReportFunc(func() cli.Message {
		m := deleting.CaseMessageOf(k, ch)
		m.Facts = deleting.FactsObjectOf(k, f)
		return shownCaseMessage{m, deleting.UnfinishedOf(unfinished)}
	}, func() {
		a.Printf("request %s\n%s, asked for by %s at %s\n", k.ID(), newstext.Subject(k), newstext.Asker(k, ch), typed.FormatTime(ledger.Time(k.Request.Clock)))
		if k.Request.Reason != "" {
			a.Printf("reason: %s (as the requester claims)\n", k.Request.Reason)
		}
		for _, t := range k.Request.Targets {
			a.Printf("  snapshot %.8s\n", t.Hex())
		}
		for _, change := range newstext.Wanted(k, ch) {
			a.Printf("  %s\n", change)
		}
		deleting.PrintFacts(a, "", k, ch, f)
		state, why := deleting.StateOf(a, k)
		a.Printf("state: %s", state)
		if why != "" {
			a.Printf(" (%s)", why)
		}
		a.Printf("\n")
		keptBy := func(n int) string { return a.Terms(fmt.Sprintf(" (%d of %d members have it)", n, k.Members), "") }
		for _, v := range k.Approvals {
			a.Printf("approved by %s at %s%s\n", v.Name, typed.FormatTime(v.Time), keptBy(v.Kept))
		}
		for _, v := range k.Vetoes {
			a.Printf("vetoed by %s at %s%s\n", v.Name, typed.FormatTime(v.Time), keptBy(v.Kept))
		}
		if until, ok := k.CoolsUntil(ch); ok && k.State.Open() {
			a.Printf("cooling off until %s\n", typed.FormatTime(until))
			if k.RetainedUntil.After(until) {
				a.Printf("retained until %s\n", typed.FormatTime(k.RetainedUntil))
			}
		}
		if !a.OmitsNetworkRows() {
			for _, v := range k.Views {
				a.Printf("  member %-16s %s  %s\n", v.Member, v.State, v.Why)
			}
			if k.Segments > 0 {
				a.Printf("%s: %s\n", a.Column("released", "deleted"), prose.Plural(k.Segments, "segment"))
			}
		}
		isUnderWay := k.State.Open() || k.State == ledger.StateCertified
		if k.Request.Kind != ledger.RequestCharter && isUnderWay {
			printUnfinished(a, unfinished)
		}
		deleting.PrintNext(a, "", k, ch, f)
		if k.State.Open() {
			a.Say("%v", newstext.WhoMayVeto(k, ch))
		}
	})
}
