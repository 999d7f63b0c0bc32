package networkcmd

import (
	"slices"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/health"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/node"
	"holdfast/p2p/network"
	"holdfast/store/seats"
)

// voteMessage is printed by network remove once this operator's vote is cast or withdrawn.
type voteMessage struct {
	Name        string `json:"name"` // of the participant to remove
	Fingerprint string `json:"fingerprint"`
	Cancelled   bool   `json:"cancelled"`                  // the vote was withdrawn
	Removed     bool   `json:"removed"`                    // the removal is final
	Votes       int    `json:"votes"`                      // for the removal so far
	Needed      int    `json:"votes_needed,omitempty"`     // until it is final
	Lacking     int    `json:"operators_needed,omitempty"` // that must join and vote, if those that do not answer are gone
}

func (voteMessage) MessageType() string { return "network_vote" }

func networkRemove(a *cli.App) *cobra.Command {
	var dir string
	var cancel bool
	c := &cobra.Command{
		Use: "remove NAME", Short: "vote to remove a participant", Args: cli.Exactly(1),
		Long: "Casts this operator's vote. Once more than half of the operators have voted, the removal is final:\n" +
			"the participant can store no new data. Its vaults stay readable. A vault that follows its operators lets\n" +
			"a removed operator go once two thirds of its members have voted, if it has enough other operators.\n" +
			"NAME is a name or a fingerprint, as holdfast network status shows them.",
		Example: "  holdfast network remove kiosk\n  holdfast network remove kiosk --cancel",
		RunE: func(c *cobra.Command, args []string) error {
			s, err := speakerOf(c.Context(), dir)
			if err != nil {
				return err
			}
			v, p, err := node.VoteRemoval(c.Context(), s.Dir, args[0], !cancel)
			if err != nil {
				return orderRefused(s, err)
			}
			if !cancel && p.State != network.Removed {
				asked, _ := node.ViewNetwork(c.Context(), s.Dir, true) // the vote is cast; without reports, no operator counts as silent
				v.Reports = asked.Reports
			}
			printVote(a, v, p, cancel)
			return nil
		},
	}
	thisnode.DirFlag(c, &dir)
	c.Flags().BoolVar(&cancel, "cancel", false, "withdraw this operator's vote, while the removal is not final")
	return c
}

func printVote(a *cli.App, v node.NetworkView, p network.Participant, cancelled bool) {
	l, short := v.List, shortfallOf(v.List.Operators(), p, v.Reports)
	m := voteMessage{Name: p.Name, Fingerprint: p.Fingerprint(), Cancelled: cancelled, Removed: p.State == network.Removed, Votes: len(p.Against)}
	if !m.Removed {
		m.Needed, m.Lacking = l.Majority(), short.newcomers
	}
	a.Report(m, func() {
		switch {
		case m.Removed:
			a.Printf("%s is removed: it can store no new data, and its vaults stay readable\n", p.Label)
			if p.Operator {
				a.Say("a vault that follows its operators may need more votes or a newcomer to let it go, and %v says which", remedy.Command{"network", "status"})
				a.Say("in any other vault it stays a member until the owner replaces it: %v", health.HintFollow())
			}
		case cancelled:
			a.Printf("this operator does not vote to remove %s; %s\n", p.Label, tally(m.Votes, m.Needed))
		case m.Votes >= m.Needed:
			a.Printf("%s is not removed yet: it has enough votes, but not all nodes have answered\n", p.Label)
			a.Say("the removal becomes final by itself once more than half of the operators answer: %v", remedy.Command{"network", "status"})
		case p.Votes() && len(l.Operators()) == 2:
			a.Printf("%s is not removed yet: %s\n", p.Label, tally(m.Votes, m.Needed))
			a.Say("of two operators, neither can remove the other alone; invite a third first: %v", remedy.Command{"network", "invite", "NAME"})
		case short.newcomers > 0:
			a.Printf("%s is not removed yet: %s\n", p.Label, tally(m.Votes, m.Needed))
			short.explain(a, p)
		default:
			a.Printf("%s is not removed yet: %s\n", p.Label, tally(m.Votes, m.Needed))
			a.Say("ask %s to run: %v", prose.Plural(m.Needed-m.Votes, "more operator"), remedy.Command{"network", "remove", p.Fingerprint()})
		}
	})
	votesInStore := !m.Removed && !cancelled && seats.IsNetwork(l.Name())
	if votesInStore && seats.IsName(p.Name) && slices.Contains(short.silent, p.Label) {
		a.Say("a vault whose other members are up need not wait; once its owner has voted too, this replaces %s: %v", p.Name, health.HintFollow())
	}
}
