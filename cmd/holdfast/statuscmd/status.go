package statuscmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"holdfast/app/diagnosis"
	"holdfast/app/messages"
	"holdfast/app/space"
	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/announce"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/cmd/holdfast/vaulttext"
	"holdfast/health"
	"holdfast/health/newstext"
	"holdfast/health/situation"
	"holdfast/internal/concern"
	"holdfast/internal/remedy"
	"holdfast/vault"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/jobs"
	"holdfast/vault/status"
)

func StatusCommand(a *cli.App) *cobra.Command {
	var exitCode, verbose bool
	var metrics string
	c := &cobra.Command{
		Use: "status", Short: "show whether the vault is safe, and what it survives", Args: cli.Exactly(0),
		Long: "Says whether the vault is safe, and what needs you. It asks for a signed list of what each\n" +
			"disk or machine stores, and for samples; no cached result is used. holdfast check examines all data.\n" +
			"A terminal gets a summary; --verbose and a pipe get every detail.\n\n" +
			"The vault is safe if every byte can be read, enough spare data is there, the newest\n" +
			"snapshot is known, and the next backup is possible. A disk or machine that fails a sample does not\n" +
			"count. In a network, data from before more operators joined survives fewer failures, and is safe only while\n" +
			"none of it is missing. In a store of your own, a missing part must not make data depend on one disk.\n" +
			"The word is withheld while the only kit may be on this machine, or every node is and no copy counts.\n\n" +
			"With --exit-code the command exits with 8 if the vault is not safe, a request to delete or to\n" +
			"lower protection is waiting, a deletion can be undone and is not acknowledged, a source is\n" +
			"overdue by its usual backup interval, a drill or job has failed or is overdue, a change of a\n" +
			"network's operators is urgent, writes to buckets have no commit after a day, a gateway or a sudden loss needs\n" +
			"you, a disk of your own store will be full within a month, or one of these cannot be checked.\n" +
			"A note never changes the exit code.",
		Example: "  holdfast status\n  holdfast status --json\n  holdfast status --exit-code || mail -s holdfast me@example.org </dev/null",
		RunE: func(c *cobra.Command, _ []string) error {
			if verbose {
				a.Verbose = 1
			}
			return runStatus(c.Context(), a, exitCode, verbose, metrics)
		},
	}
	c.Flags().BoolVar(&exitCode, "exit-code", false, "exit with 8 if the vault needs attention")
	c.Flags().BoolVar(&verbose, "verbose", false, "show every detail, and list every source and every place with data")
	c.Flags().StringVar(&metrics, "metrics-textfile", "", "write safety and last-backup metrics to this file, for the Prometheus textfile collector")
	return c
}

func runStatus(ctx context.Context, a *cli.App, exitCode, verbose bool, metrics string) error {
	if by, isAway := thisstore.UnmountedBy(a, a.VaultRef()); isAway {
		return printUnmounted(ctx, a, by, exitCode)
	}
	s, standing, err := announce.SyncedOrNews(ctx, a, a.Options(), metrics)
	if err != nil {
		retractSafe(a, metrics)
		warnDespite(a, concernsHere(ctx, a))
		return err
	}
	defer s.Close()
	announce.ForwardDrills(ctx, a, s)
	f := health.Gather(ctx, s, standing)
	if err := cmp.Or(ctx.Err(), f.Unchecked[health.PartData]); err != nil {
		retractSafe(a, metrics)
		warnDespite(a, f.Concerns())
		return announce.TellNewsDespite(ctx, a, s, metrics, err)
	}
	if f.Unread != nil {
		f.Unread = announce.WithVisitorsNews(ctx, a, s, f.Unread)
	}
	view := viewOf(f)
	a.Outcome.Verdict, a.Outcome.Concerns = f.Headline(), view.concerns
	view.space = space.OfDisks(ctx, s.Replica.Home.Dir, f.Disks)
	failed := printStatus(ctx, a, s, view, verbose)
	if metrics != "" {
		if err := writeStatusMetrics(metrics, view); err != nil {
			a.Warn("the metrics could not be written: %v", err)
		}
	}
	return cmp.Or(failed, view.end(exitCode))
}

// statusView is all that a status has found. Its forms, its metrics and its exit code follow from it.
type statusView struct {
	health.Facts
	concerns []concern.Concern
	space    []space.Disk
	waysOn   func(printf func(string, ...any)) // nil unless too few members vote
}

func viewOf(f health.Facts) statusView { return statusView{Facts: f, concerns: f.Concerns()} }

// printStatus chooses the form. All forms end with the same error.
func printStatus(ctx context.Context, a *cli.App, s *vault.Session, v statusView, verbose bool) error {
	ways, stuck := diagnosis.WaysOnFor(s)
	if stuck {
		v.waysOn = ways.Write
	}
	for _, p := range health.Parts() {
		if err := v.Unchecked[p]; err != nil && (p != health.PartRequests || v.Standing.Enough() == nil) { // Sync has warned of that
			a.WarnAs(messages.WarnUnchecked, "cannot check %s: %v", p.Text(), err)
		}
	}
	switch {
	case a.JSON:
		a.Emit(statusMessageOf(a, s, v, ways.Ways))
	case cli.Terminal(a.Out) && !verbose:
		_, failed := s.Registry.DeviceUses(ctx)
		printShort(a, v)
		return failed
	default:
		printLong(a, v, verbose)
	}
	warnSources(a, v.Sources, v.Status.Asked)
	a.PrintEvidence(v.Evidence)
	failed := vaulttext.PrintBounds(ctx, a, s)
	announce.TellUnread(a, s, v.Unread)
	return failed
}

// end chooses the exit code.
func (v statusView) end(exitCode bool) error {
	switch counted := health.ExitCode.Select(v.concerns); {
	case v.Status.Report.LostCount > 0:
		return unreadable(v.Status, remedy.Stepf("try again when more nodes are up; %v lists what is missing", remedy.Command{"check"}))
	case !exitCode || len(counted) == 0:
		return nil
	default:
		c := counted[0]
		if k, ok := v.request(c); ok {
			c.Subject = fmt.Sprintf("request %.8s (%s) is %s", k.ID(), newstext.Subject(k), k.State)
			c = c.With(newstext.WhoMayVeto(k, v.Charter))
		}
		return announce.Attention(c)
	}
}

// unreadable is the error for segments that cannot be rebuilt. Waiting is advised only if that can help.
func unreadable(st status.Status, wait remedy.Remedy) error {
	if st.Gone > 0 {
		return exit.WithRemedy(errReach, exit.OutOfReach, situation.Store{}.Plan(st.NextForLoss())...)
	}
	return exit.AwaitNodes(errReach, exit.OutOfReach, wait)
}

// request returns the open request that a concern is about, if it is about one.
func (v statusView) request(c concern.Concern) (requests.Case, bool) {
	for _, k := range v.OpenCases() {
		if k.ID() == c.Key && (c.Kind == health.RequestOpen || c.Kind == health.ExpiryOpen) {
			return k, true
		}
	}
	return requests.Case{}, false
}

// concernsHere returns what this machine knows without the network. If the vault is unknown, that is all of its jobs.
func concernsHere(ctx context.Context, a *cli.App) []concern.Concern {
	h, err := cli.Home()
	if err != nil {
		return nil // no job can have run
	}
	id, unknown := access.VaultID(a)
	if unknown != nil {
		return health.OfJobs(jobs.OpenBook(h.Dir).Look(a.Clock()))
	}
	return health.Unreached(ctx, h, id, a.Clock(), nil).Concerns()
}

// warnDespite names the concerns of a status that has failed. Its error and the news say the rest.
func warnDespite(a *cli.App, all []concern.Concern) {
	for _, c := range all {
		if c.Kind != health.Blind && !isEvent(c) {
			a.Warn("%s", c.Subject)
		}
	}
}

// isEvent reports whether a concern is about a request or a deletion, and so is among the news too.
func isEvent(c concern.Concern) bool {
	return slices.Contains([]concern.Kind{health.RequestOpen, health.ExpiryOpen, health.DeletionUnread, health.DeadlineNear}, c.Kind)
}
