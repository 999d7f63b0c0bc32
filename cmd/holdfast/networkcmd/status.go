package networkcmd

import (
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"holdfast/app/site"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/health"
	"holdfast/internal/prose"
	"holdfast/p2p/network"
	"holdfast/p2p/network/census"
	"holdfast/vault/replica/denial"
)

func networkStatus(a *cli.App) *cobra.Command {
	var dir string
	var verbose bool
	var wait time.Duration
	c := &cobra.Command{
		Use: "status", Short: "show the participants, and whether their nodes can be reached", Args: cli.Exactly(0),
		Long: "Asks all nodes, and works without this machine's own. Reach, version and space are each node's own\n" +
			"word. The command exits with 20 if no node answers, and then shows the list that it saw last.",
		Example: "  holdfast network status\n  holdfast network status --verbose",
		RunE: func(c *cobra.Command, _ []string) error {
			if wait <= 0 {
				return exit.Usagef("--timeout must be longer than 0")
			}
			s, err := speakerOf(c.Context(), dir)
			if err != nil {
				return err
			}
			v, err := s.Look(c.Context(), wait)
			if err != nil {
				return err
			}
			if a.JSON {
				a.Emit(statusMessageOf(v))
			} else {
				printStatus(a, v.List.Name(), v.Rows, v.List.Majority(), verbose)
			}
			sayUnclaimed(a, v.List, v.Self)
			if len(v.Bootstrap) == 0 {
				return exit.WithHint(fmt.Errorf("no node of network %s answers, so this list may be out of date", v.List.Name()), exit.Network,
					"check this machine's connection; if it has a node, see holdfast node status; "+
						"if a node has a new address, paste its line into holdfast network mend")
			}
			if v.Entrance != "" {
				a.Say("%s; %s", health.EntranceText(v.Entrance), health.HintHostName)
			}
			sayNext(a, v.Rows)
			return nil
		},
	}
	thisnode.DirFlag(c, &dir)
	c.Flags().BoolVarP(&verbose, "verbose", "v", false, "also show fingerprints, whole names and versions, and when each participant joined")
	cli.SpanFlag(c, &wait, "timeout", site.Patience, "how long to wait for a node that does not answer")
	return c
}

// headcount counts the participants that are not removed.
type headcount struct {
	operators, merchants int
	unreachable          []string
	refused              denial.List // those of unreachable that answer and refuse
}

func censusOf(rows []census.Row) (c headcount) {
	for _, r := range rows {
		switch {
		case r.State == network.Removed:
		case !r.Operator:
			c.merchants++
		case !r.Reachable():
			c.unreachable = append(c.unreachable, r.Label)
			if i := slices.IndexFunc(r.Asked, func(n census.Node) bool { return n.Refusal != "" }); i >= 0 {
				c.refused = append(c.refused, denial.Operator{Name: r.Label, Reason: r.Asked[i].Refusal})
			}
			fallthrough
		default:
			c.operators++
		}
	}
	return c
}

func (c headcount) verdict() string {
	switch {
	case len(c.refused) > 0:
		down := c.refused.Others(c.unreachable)
		return c.refused.String() + prose.Mark(len(down) > 0, "; "+prose.Some(down)+" cannot be reached")
	case len(c.unreachable) > 0:
		return fmt.Sprintf("%d of %s cannot be reached: %s", len(c.unreachable), prose.Plural(c.operators, "operator"), prose.Some(c.unreachable))
	case c.operators == 1:
		return "its only operator answers"
	}
	return fmt.Sprintf("all %d operators can be reached", c.operators)
}

// fewOperators is the least number of which a vault can lose one and still take backups.
const fewOperators = 4

func sayNext(a *cli.App, rows []census.Row) {
	c, operator := censusOf(rows), false
	for _, r := range rows {
		switch {
		case !r.Self:
		case r.State == network.Removed:
			a.Say("this participant was removed; to store again, ask an operator for a new invitation")
			return
		case r.Operator && !r.Reachable():
			a.Say("your own node cannot be reached; on its machine, run: holdfast node doctor")
			return
		default:
			operator = r.Votes()
		}
	}
	switch {
	case len(c.refused) > 0:
		a.Say("ask each of these operators to run \"node doctor\" on its own machine")
	case len(c.unreachable) > 0:
		a.Say("ask each operator that cannot be reached to run \"node doctor\" on its own machine")
	case c.operators < fewOperators && operator:
		a.Say("a vault should have %d operators or more; next: holdfast network invite NAME", fewOperators)
	}
}
