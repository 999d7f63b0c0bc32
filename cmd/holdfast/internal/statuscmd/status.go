package statuscmd

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/internal/announce"
	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/cmd/holdfast/internal/guarding"
	"holdfast/cmd/holdfast/internal/snaps"
	"holdfast/cmd/holdfast/internal/statustext"
	"holdfast/cmd/holdfast/internal/vaulttext"
	"holdfast/internal/format/prose"
	"holdfast/internal/ident"
	"holdfast/internal/vault/follow"
	"holdfast/internal/vault/newstext"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/drillbook"
	"holdfast/vault/holders"
	"holdfast/vault/jobs"
	"holdfast/vault/news"
	"holdfast/vault/poll"
	"holdfast/vault/requests"
	"holdfast/vault/status"
)

func StatusCommand(a *cli.App) *cobra.Command {
	var exitCode, verbose bool
	var metrics string
	c := &cobra.Command{
		Use: "status", Short: "show whether the vault is safe, and how many operators may fail", GroupID: cli.GroupMerchant, Args: cli.Exactly(0),
		Long: "Says whether the vault is safe, and what needs you. It asks every operator for a signed list of\n" +
			"what it stores, and for samples; no cached result is used. holdfast check examines all data.\n" +
			"A terminal gets a summary; --verbose and a pipe get every detail.\n\n" +
			"The vault is safe if every byte can be read, enough operators may still fail, the newest\n" +
			"snapshot is known, and the next backup is possible. An operator that fails a sample does not\n" +
			"count. Data from before more operators joined survives fewer failures, and is safe only while\n" +
			"none of it is missing.\n\n" +
			"With --exit-code the command exits with 8 if the vault is not safe, a request to delete or to\n" +
			"lower protection is waiting, a deletion can be undone and is not acknowledged, a source is\n" +
			"overdue by its usual backup interval, a drill or job has failed or is overdue, a change of\n" +
			"operators is urgent, writes to buckets have no commit after a day, or one of these cannot be checked.",
		Example: "  holdfast status\n  holdfast status --json\n  holdfast status --exit-code || mail -s holdfast me@example.org </dev/null",
		RunE: func(c *cobra.Command, _ []string) error {
			return runStatus(c.Context(), a, exitCode, verbose, metrics)
		},
	}
	c.Flags().BoolVar(&exitCode, "exit-code", false, "exit with 8 if the vault needs attention")
	c.Flags().BoolVar(&verbose, "verbose", false, "show every detail, and list every operator and source")
	c.Flags().StringVar(&metrics, "metrics-textfile", "", "write safety and last-backup metrics to this file, for the Prometheus textfile collector")
	return c
}

func runStatus(ctx context.Context, a *cli.App, exitCode, verbose bool, metrics string) error {
	s, standing, err := announce.SyncedOrNews(ctx, a, a.Options(), metrics)
	if err != nil {
		retractSafe(a, metrics)
		warnDrillsHere(ctx, a)
		warnJobs(a)
		return err
	}
	defer s.Close()
	glance := follow.Begin(ctx, s)
	defer glance.Stop()
	cases, heard, err := s.Requests.CasesHeard(ctx)
	blind := err != nil
	if blind {
		a.Warn("cannot check for deletion requests: %v", err)
	}
	drills, unsure := statustext.Drills(ctx, a, s)
	if unsure != nil {
		a.Warn("%v", unsure)
	}
	st, err := s.Status(ctx, status.StatusSamples)
	if err != nil {
		retractSafe(a, metrics)
		warnDrills(a, drills)
		warnJobs(a)
		return announce.TellNewsDespite(ctx, a, s, metrics, err)
	}
	sources, seen := snaps.Sources(ctx, a, s.Catalog)
	view := statusView{
		name: s.Name(), vault: s.Vault(), charter: s.Charter(), standing: standing, status: st, cases: cases, sources: sources, drills: drills, drillsUnsure: unsure,
		jobs: statustext.JobsHere(s.Vault().String()), ends: s.Ends(ctx), due: networkDueOf(glance.Open(st)), evidence: status.Evidence(ctx, s.Replica),
	}
	ways, stuck := a.WaysOnFor(s)
	if stuck {
		view.waysOn = ways.Write
	}
	short, readNews := cli.Terminal(a.Out) && !a.JSON && !verbose, announce.Unread
	var failed error
	if short {
		_, failed = s.Registry.DeviceUses(ctx) // both forms end with the same code
	} else {
		printStatus(a, s, view, ways.Ways, verbose)
		failed, readNews = vaulttext.PrintBounds(ctx, a, s), announce.TellNewsOf
	}
	if !blind {
		view.news, blind = readNews(ctx, a, s, cases, heard)
	}
	if view.unseen = unseen(blind, !seen); short {
		printShort(a, view)
	}
	if metrics != "" {
		if err := writeStatusMetrics(metrics, s.Name(), view, view.news, blind); err != nil {
			a.Warn("the metrics could not be written: %v", err)
		}
	}
	return cmp.Or(failed, view.end(exitCode))
}

// end chooses the exit code.
func (v statusView) end(exitCode bool) error {
	if v.status.Report.LostCount > 0 {
		return exit.WithHint(errReach, exit.OutOfReach, "try again when more nodes are up; holdfast check lists what is missing")
	}
	if !exitCode {
		return nil
	}
	return cmp.Or(attention(v.unseen, v.status.Findings(v.standing).Verdict().Safe(), v.cases, v.charter, firstOverdue(v.sources, v.status.Asked)),
		bucketAttention(v.status.Buckets), trashAttention(v.news), DrillAttention(v.drills, v.drillsUnsure), statustext.JobAttention(v.jobs), departureAttention(v.ends, v.charter), dueAttention(v.due))
}

// unseen names what a status could not look at; empty if it has seen everything.
func unseen(requests, sources bool) string {
	switch {
	case requests:
		return "for deletion requests"
	case sources:
		return "when each source was last backed up"
	}
	return ""
}

// attention is what --exit-code makes of a status. A request that was acknowledged waits all
// the same; one that the charter itself lets pass does not wait for anybody. What was not looked
// at is not well.
func attention(unseen string, safe bool, cases []requests.Case, ch ledger.Charter, missing string) error {
	for _, k := range cases {
		if k.NeedsAttention() {
			return exit.WithHint(fmt.Errorf("%w: request %s (%s) is %s", statustext.ErrAttention, k.ID()[:8], newstext.Subject(k), k.State), exit.Attention, newstext.WhoMayVeto(k, ch))
		}
	}
	switch {
	case unseen != "":
		return exit.WithHint(fmt.Errorf("%w: cannot check %s", statustext.ErrAttention, unseen), exit.Attention, "try again when more members answer")
	case !safe:
		return exit.WithHint(fmt.Errorf("%w: not every byte is safe", statustext.ErrAttention), exit.Attention, "the first line of holdfast status gives the reason and the next step")
	case missing != "":
		return exit.WithHint(fmt.Errorf("%w: %s", statustext.ErrAttention, missing), exit.Attention, "run that backup by hand and check its output")
	}
	return nil
}

// trashAttention is what --exit-code makes of unacknowledged news. A release can follow a veto, or
// need no waiting request, so the trash may be the only chance to notice it.
func trashAttention(told []news.News) error {
	for _, n := range told {
		if n.Kind == news.NewsRelease && n.Open {
			return exit.WithHint(fmt.Errorf("%w: %s", statustext.ErrAttention, newstext.WhatHappened(n)), exit.Attention, newstext.NextStep(n)+"; if it is intended: holdfast news --seen")
		}
	}
	return nil
}

// departureAttention is what --exit-code makes of operators that leave: only the owner can let them go.
func departureAttention(ends []holders.End, ch ledger.Charter) error {
	for _, n := range cli.NoticesOf(ends) {
		if n[0].Kind == holders.EndDeparture {
			return exit.WithHint(fmt.Errorf("%w: %s", statustext.ErrAttention, n.Text()), exit.Attention, n.Next(ch))
		}
	}
	return nil
}

// statusView is all that a status has found. Both of its forms, and its exit code, follow from it.
type statusView struct {
	name         string
	vault        ident.CID
	charter      ledger.Charter
	standing     poll.Standing
	status       status.Status
	cases        []requests.Case
	sources      []catalog.Source
	drills       drillbook.Standing
	jobs         []jobs.State
	ends         []holders.End
	due          *networkDue // nil in an open network
	evidence     []status.Accusation
	waysOn       func(printf func(string, ...any)) // nil unless too few members vote
	drillsUnsure error                             // why there may be newer drills

	// The long form does not wait for these.
	news   []news.News
	unseen string
}

func printStatus(a *cli.App, s *vault.Session, v statusView, ways []cli.Way, verbose bool) {
	if a.JSON {
		a.Emit(statusMessageOf(s, v, ways))
	} else {
		printLong(a, v, verbose)
	}
	warnSources(a, v.sources, v.status.Asked)
	a.PrintEvidence(v.evidence)
}

// printLong is the form for a pipe, and for --verbose. What it marks for attention belongs in statusView.alarms too.
func printLong(a *cli.App, v statusView, verbose bool) {
	standing, st, cases, sources := v.standing, v.status, v.cases, v.sources
	open := openCases(cases)
	findings := st.Findings(standing)
	first, last := Headline(findings, st, v.charter, standing), safety(findings, st, v.charter, standing)
	a.PrintSentence(first)
	printRelayCost(a, st)
	for _, k := range open {
		a.PrintHint("%s", alarm(k, v.charter))
	}
	printBucketAlarm(a, st.Buckets)
	PrintDrillAlarms(a, v.drills)
	statustext.PrintJobs(a, v.jobs)
	printVoters(a, st.Voters)
	a.PrintEnds(v.ends, v.charter)
	printDue(a, v.due)
	if v.waysOn != nil {
		v.waysOn(a.Printf)
	}
	printTable(a, st, verbose)
	printSources(a, sources, st.Asked, verbose)
	if st.Buckets != nil {
		a.Printf("buckets: %s\n", bucketSummary(st.Buckets))
	}
	a.PrintKinds("covers", st.Kinds())
	a.Printf("vault %s   %s\n", v.name, v.vault)
	a.Printf("%s\n", cli.NewestFound(standing))
	for _, name := range standing.Silent {
		a.Printf("  silent: %s\n", name)
	}
	for _, name := range standing.Unproved {
		a.Printf("  claims entries that it does not provide: %s\n", name)
	}
	a.Printf("%s\n", guarding.GuardedBy(v.charter))
	PrintHeard(a, v.charter, cases)
	guarding.PrintShares(a, v.charter, st)
	guarding.PrintTold(a, st.Told)
	a.Printf("%s\n", deletion(v.charter))
	printDrills(a, v.drills, verbose)
	PrintHolders(a, st)
	if last != first {
		a.PrintHint("%s", last)
	}
}

func openCases(cases []requests.Case) []requests.Case {
	var out []requests.Case
	for _, k := range cases {
		if k.State.Open() {
			out = append(out, k)
		}
	}
	return out
}

// deletion says what it takes to delete early, and who can say no.
func deletion(ch ledger.Charter) string {
	begin := "deletion: it takes"
	if ch.Retention > 0 {
		begin = fmt.Sprintf("deletion: nothing before %s; then it takes", prose.FormatSpan(time.Duration(ch.Retention)*time.Second))
	}
	cooling := prose.FormatSpan(ch.Terms().Cooling)
	who := fmt.Sprintf("%d of %d guardians, then %s in which any one of them can veto", ch.Threshold, len(ch.Guardians), cooling)
	if len(ch.Guardians) == 0 {
		who = fmt.Sprintf("the phrase, then %s in which the owner and every full device can veto", cooling)
	}
	text := fmt.Sprintf("%s %s, and %d of %d members", begin, who, ch.Quorum(), len(ch.Members))
	if e := ch.Expiry; e != (ledger.Expiry{}) {
		text += fmt.Sprintf("; routine expiry needs only the members, after %s with %d newer snapshots", prose.FormatSpan(time.Duration(e.After)*time.Second), e.Newer)
	}
	return text
}

// alarm says loudly that somebody asks for what destroys, or could.
func alarm(k requests.Case, ch ledger.Charter) string {
	text := "ATTENTION: " + newstext.Asked(k, ch)
	if k.Why != "" {
		text += " (" + k.Why + ")"
	}
	return text + "; " + newstext.WhoMayVeto(k, ch)
}
