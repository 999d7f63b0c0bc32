package networkcmd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"holdfast/app/site"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/health"
	"holdfast/internal/remedy"
	"holdfast/node/backupwatch"
	"holdfast/node/netstatus"
	"holdfast/p2p/network/pass"
)

type statusCommand struct {
	*cli.App
	dir               string
	verbose, exitCode bool
	wait              time.Duration
}

func networkStatus(a *cli.App) *cobra.Command {
	s := statusCommand{App: a}
	c := &cobra.Command{
		Use: "status", Short: "show the participants, whether their nodes can be reached, and their newest backups", Args: cli.Exactly(0),
		Long: "Asks all nodes, and works without this machine's own. Reach, version and space are each node's own\n" +
			"word. The backups are those that this machine's node has seen, or has heard of from the members. An\n" +
			"absence that was announced needs no attention. The command exits with 20 if no node answers, and\n" +
			"then shows the list that it saw last. An open network has no list, so there the command shows the\n" +
			"nodes that share a vault with this machine, and some others.",
		Example: "  holdfast network status\n  holdfast network status --exit-code",
		RunE:    func(c *cobra.Command, _ []string) error { return s.run(c.Context()) },
	}
	thisnode.DirFlag(c, &s.dir)
	c.Flags().BoolVarP(&s.verbose, "verbose", "v", false, "also show fingerprints, whole names and versions, and when each participant joined")
	c.Flags().BoolVar(&s.exitCode, "exit-code", false, "exit with 8 if an operator cannot be reached, a backup is missing, or a margin is reduced")
	cli.SpanFlag(c.Flags(), &s.wait, "timeout", site.Patience, "how long to wait for a node that does not answer")
	return c
}

// networkLook is all that the command has found.
type networkLook struct {
	site.View
	backups *backupwatch.Report   // nil without a node that answers
	verdict []backupwatch.Finding // never empty; what needs a person is first
}

func lookOf(v site.View, backups *backupwatch.Report, found []backupwatch.Finding) networkLook {
	verdict := netstatus.Verdict(v.Rows, found)
	return networkLook{v, backups, append(verdict, admissionFindings(v.Admissions, v.Self)...)}
}

func (s *statusCommand) look(ctx context.Context) (networkLook, error) {
	here, err := speakerOf(ctx, s.dir)
	if err != nil {
		return networkLook{}, err
	}
	v, err := here.Look(ctx, s.wait)
	if err != nil {
		return networkLook{}, err
	}
	if !v.HasNode {
		return lookOf(v, nil, nil), nil
	}
	backups, found := askBackups(ctx, here.Dir, s.wait)
	return lookOf(v, backups, found), ctx.Err()
}

func (s *statusCommand) run(ctx context.Context) error {
	if s.wait <= 0 {
		return exit.Usagef("--timeout must be longer than 0")
	}
	l, err := s.look(ctx)
	if errors.Is(err, pass.ErrNone) {
		return s.runOpen(ctx)
	}
	if err != nil {
		return err
	}
	s.ReportFunc(func() cli.Message { return statusMessageOf(l) }, func() {
		printVerdict(s.App, l.List.Name(), l.verdict)
		printParticipants(s.App, l.Rows, l.List.Majority(), s.verbose)
		printOwnServer(s.App, l.View)
		c := netstatus.HeadcountOf(l.Rows)
		printBackups(s.App, l.backups, c.Reachable() < c.Operators)
	})
	sayUnclaimed(s.App, l.List, l.Self)
	if len(l.Bootstrap) == 0 {
		return exit.WithRemedy(fmt.Errorf("no node of network %s answers, so this list may be out of date", l.List.Name()), exit.Network,
			remedy.Stepf("check this machine's connection"),
			remedy.Stepf("see %v", remedy.Command{"node", "status"}).When("if it has a node"),
			remedy.Stepf("paste its line into %v", remedy.Command{"network", "mend"}).When("if a node has a new address, or has replaced the others"))
	}
	if l.Entrance != "" {
		s.Say("%s; %v", health.EntranceText(l.Entrance), health.HintHostName())
	}
	return s.conclude(l.verdict)
}

// conclude prints the next steps, or fails with the first if the exit code is asked for.
func (s *statusCommand) conclude(verdict []backupwatch.Finding) error {
	if worst := verdict[0]; s.exitCode && worst.NeedsPerson {
		return exit.WithRemedy(fmt.Errorf("the network needs attention: %s", worst.Text), exit.Attention, worst.Next)
	}
	said := ""
	for _, f := range verdict {
		if !f.Next.IsZero() && f.Next.String() != said {
			s.Say("%v", f.Next)
			said = f.Next.String()
		}
	}
	return nil
}
