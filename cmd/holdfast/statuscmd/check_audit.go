package statuscmd

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/health"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/status"
)

// runAudit has every holder prove what it holds, as members do, and says what came of it.
func runAudit(ctx context.Context, a *cli.App) error {
	start := time.Now()
	s, standing, err := a.Synced(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	st, err := s.Inspector.Status(ctx, status.AuditSamples)
	if err != nil {
		return err
	}
	health.CountCopies(s, &st)
	health.FindLeads(ctx, s, &st)
	PrintAudit(a, st, s.Replica.Charter(), standing, time.Since(start))
	switch {
	case st.Lied() > 0:
		return exit.WithHint(errBadData, exit.Integrity, a.Terms(
			a.Sprintf("the holders that are named have sent wrong bytes; the network repairs that data, and %v shows their progress", remedy.Command{"status"}),
			a.Sprintf("the store repairs the damaged data, and %v shows the progress", remedy.Command{"status"})))
	case st.Report.LostCount > 0:
		return unreadable(st, remedy.Stepf("try again when more nodes are up"))
	case st.Doubtful > 0:
		return inDoubt()
	case !st.Whole():
		return exit.WithRemedy(errBadShards, exit.Below, remedy.Stepf("the network rebuilds what stays missing; %v shows the progress", remedy.Command{"status"}))
	}
	f := st.Findings(standing)
	return cmp.Or(incomplete(f), notSafe(f))
}

// auditMessage is printed by check --audit.
type auditMessage struct {
	proofFields
	Seconds float64 `json:"seconds_elapsed"`
}

func (auditMessage) MessageType() string { return "audit" }

func PrintAudit(a *cli.App, st status.Status, ch ledger.Charter, standing poll.Standing, took time.Duration) {
	a.ReportFunc(func() cli.Message { return auditMessage{proofFieldsOf(st, standing), took.Seconds()} }, func() {
		findings := st.Findings(standing)
		a.PrintSentence(a.Sprintf("%v", headlineFor(a, findings, st, ch, standing)))
		if a.OmitsNetworkRows() {
			printTroubledDisks(a, "some data is missing or damaged in", st)
			a.Printf("took %s\n", prose.FormatSpan(took))
			return
		}
		for _, h := range st.Holders {
			what := fmt.Sprintf("lists all of %s", prose.Plural(int(h.Shards), "shard"))
			if line := health.Trouble(h); line != "" {
				what = line
			}
			a.Printf("operator %s, node %s: %s; %d of %s proved\n", h.Name, h.Node.Short(), what, h.Proved, prose.Plural(h.Asked, "sample"))
		}
		a.Printf("%v; took %s\n", safety(findings, st, ch, standing, health.PlanFor), prose.FormatSpan(took))
	})
}
