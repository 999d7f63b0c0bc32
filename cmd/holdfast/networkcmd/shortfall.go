package networkcmd

import (
	"slices"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/p2p/network"
	"holdfast/p2p/networkrpc"
)

// shortfall is what a removal lacks if the operators that do not answer are gone for good.
type shortfall struct {
	silent    []string // their labels
	voters    int      // that have voted, or still can; the participant itself is not expected to
	newcomers int      // that must join and vote too, to make a majority
}

func shortfallOf(operators []network.Participant, target network.Participant, reports []networkrpc.Report) (s shortfall) {
	for _, o := range operators {
		answers := func(r networkrpc.Report) bool {
			return slices.Contains(o.Nodes, r.Node) && (r.Answered || r.Refusal != "")
		}
		switch {
		case slices.Contains(target.Against, o.Key):
			s.voters++
		case len(reports) > 0 && !slices.ContainsFunc(reports, answers):
			s.silent = append(s.silent, o.Label)
		case o.Key != target.Key:
			s.voters++
		}
	}
	s.newcomers = max(0, len(operators)+1-2*s.voters) // each one also raises the number of operators
	return s
}

func (s shortfall) explain(a *cli.App, target network.Participant) {
	a.Say("only %s can vote, since there is no answer from %s", prose.Plural(s.voters, "operator"), prose.Some(s.silent))
	a.Say("unless those come back, the removal needs %s; invite each with %v, and have all run: %v",
		prose.Plural(s.newcomers, "more operator"), remedy.Command{"network", "invite", "NAME"}, remedy.Command{"network", "remove", target.Fingerprint()})
}
