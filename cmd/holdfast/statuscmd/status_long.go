package statuscmd

import (
	"fmt"
	"math"
	"slices"
	"time"

	"holdfast/cmd/holdfast/announce"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/guarding"
	"holdfast/health"
	"holdfast/health/newstext"
	"holdfast/health/situation"
	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/status"
)

// printLong is the form for a pipe, and for --verbose.
func printLong(a *cli.App, v statusView, verbose bool) {
	standing, st := v.Standing, v.Status
	findings := st.Findings(standing)
	first, last := firstLine(v.Facts), safety(findings, st, v.Charter, standing, forOperators(v.Facts))
	details := verbose || !v.Store.Alone // of operators and shards
	a.PrintSentence(a.Sprintf("%v", first))
	if v.ShowsMargin() {
		a.PrintSentence("margin: " + v.Margin.String())
	}
	printCopies(a, v.Copies, v.Now)
	printRelayCost(a, st)
	for _, c := range v.concerns {
		if line := v.longLine(c); !line.IsZero() {
			a.PrintSentence(a.Sprintf("%v", line))
		}
	}
	announce.PrintQuietJobs(a, v.Jobs)
	if v.waysOn != nil {
		v.waysOn(a.Printf)
	}
	printTable(a, st, verbose) // scripts read its columns
	printSources(a, v.Sources, st.Asked, verbose)
	if st.Buckets != nil {
		a.Printf("buckets: %s\n", bucketSummary(st.Buckets))
	}
	for _, line := range databaseLines(v.Databases, math.MaxInt) {
		a.Printf("%s\n", line)
	}
	printLongPast(a, v.LongPast)
	a.PrintKinds("covers", st.Kinds())
	a.Printf("vault %s   %s\n", v.Name, v.Vault)
	a.Printf("%s\n", a.NewestFound(standing))
	printSilent(a, standing)
	a.Printf("%s\n", guarding.GuardedBy(v.Charter))
	PrintHeard(a, v.Charter, v.Cases)
	guarding.PrintShares(a, v.Charter, st)
	guarding.PrintTold(a, st.Told)
	a.Printf("%s\n", deletion(v.Charter, details))
	printDrills(a, v.Drills, verbose)
	printSpace(a, v)
	if !details {
		if st.Places != nil {
			printSpread(a, st)
		}
		return
	}
	PrintHolders(a, st)
	if last.String() != first.String() {
		a.Printf("%v\n", last)
	}
}

// firstLine is the headline with the next step for this machine's store, or for a closed network.
func firstLine(f health.Facts) remedy.Remedy {
	c := f.Headline()
	if f.Store.Alone && c.Next != "" {
		return c.Sentence()
	}
	return Headline(f.Status.Findings(f.Standing), f.Status, f.Charter, f.Standing, func(step status.Step) remedy.Plan {
		if c.Next != "" && step.Kind == f.Status.Next(f.Standing).Kind {
			return c.Plan()
		}
		return health.PlanFor(step)
	})
}

// forOperators fits a step to what the operators do, and to what the owner has requested.
func forOperators(f health.Facts) planner {
	return func(step status.Step) remedy.Plan {
		if f.PlanForEnds(step) != nil || f.Closed || f.Charter.Follows() {
			return f.PlanFor(step)
		}
		return health.PlanFor(step)
	}
}

func printSilent(a *cli.App, standing poll.Standing) {
	for _, name := range standing.Down() {
		a.Printf("  silent: %s\n", name)
	}
	for _, o := range standing.Refused {
		a.Printf("  refuses: %s: %s\n", o.Name, o.Reason)
	}
	for _, name := range standing.Unproved {
		a.Printf("  claims entries that it does not provide: %s\n", name)
	}
}

// longLine words a concern as scripts know it. It is empty if the long form has the concern in its details: the
// first line, the tables, the warnings or the news.
func (v statusView) longLine(c concern.Concern) remedy.Remedy {
	if k, ok := v.request(c); ok {
		why := prose.Mark(k.Why != "", " ("+k.Why+")")
		return remedy.Stepf("ATTENTION: %s%s; %v", newstext.Voice{}.Asked(k, v.Charter), why, newstext.WhoMayVeto(k, v.Charter))
	}
	if isEvent(c) || slices.Contains(health.VerdictKinds(), c.Kind) {
		return remedy.Remedy{}
	}
	switch c.Kind {
	case health.Blind, health.SourceOverdue, health.SourceEmpty, health.OperatorAway, health.OperatorTrouble, health.HistoryWithheld,
		health.VotedTwice, health.SignedTwice, health.WeakRelays, health.KeysUnconfirmed, health.GuardiansUntold, health.NarrowSpread,
		health.UnreadEvents:
		return remedy.Remedy{}
	case health.DrillFailed, health.DrillOverdue, health.JobUnknown, health.RunsOut, health.OperatorLeaving:
		return remedy.Stepf("ATTENTION: %s; %v", c.Subject, c.Plan())
	case health.ChangeDue:
		return remedy.Stepf("network: a change is due, and can wait until the kit is at hand: %s; then: %v", v.DueText(), c.Plan())
	}
	if !c.NeedsPerson() {
		return remedy.Stepf("note: %v", c.Sentence())
	}
	return remedy.Stepf("ATTENTION: %v", c.Sentence())
}

// deletion says what it takes to delete early, and who can say no.
func deletion(ch ledger.Charter, withMembers bool) string {
	begin := "deletion: it takes"
	if ch.Retention > 0 {
		begin = fmt.Sprintf("deletion: nothing before %s; then it takes", prose.FormatSpan(time.Duration(ch.Retention)*time.Second))
	}
	cooling := prose.FormatSpan(ch.Terms().Cooling)
	who := fmt.Sprintf("%d of %d guardians, then %s in which any one of them can veto", ch.Threshold, len(ch.Guardians), cooling)
	if len(ch.Guardians) == 0 {
		who = fmt.Sprintf("the recovery kit, then %s in which the owner and every full device can veto", cooling)
	}
	text, expiry := begin+" "+who, "no request"
	if withMembers {
		text, expiry = fmt.Sprintf("%s, and %d of %d members", text, ch.Quorum(), len(ch.Members)), "only the members"
	}
	if e := ch.Expiry; e != (ledger.Expiry{}) {
		text += fmt.Sprintf("; automatic expiry needs %s, after %s with %d newer snapshots",
			expiry, prose.FormatSpan(time.Duration(e.After)*time.Second), e.Newer)
	}
	if skips := situation.SkippedWaits(ch); skips != "" {
		text += "; but " + skips
	}
	return text
}
