package statuscmd

import (
	"fmt"
	"slices"
	"strings"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/cmd/holdfast/internal/statustext"
	"holdfast/internal/vault/follow"
)

// networkDue is what a closed network asks of the charter.
type networkDue struct {
	Urgent bool      `json:"urgent"` // it is worth fetching the kit for vault change --follow-network
	Due    []cli.Due `json:"due"`    // without what the owner has declined
}

// networkDueOf returns nil in an open network.
func networkDueOf(items []follow.Item, closed bool) *networkDue {
	if !closed {
		return nil
	}
	return &networkDue{Urgent: slices.ContainsFunc(items, func(i follow.Item) bool { return i.Urgent }), Due: listOf(items, cli.DueOf)}
}

// text names the first items, which are the most urgent.
func (n *networkDue) text() string {
	const most = 4
	text := strings.Join(listOf(n.Due[:min(len(n.Due), most)], func(d cli.Due) string { return d.Message }), "; ")
	if len(n.Due) > most {
		text += fmt.Sprintf("; %d more changes are due", len(n.Due)-most)
	}
	return text
}

func printDue(a *cli.App, n *networkDue) {
	switch {
	case n == nil || len(n.Due) == 0:
	case n.Urgent:
		a.PrintSentence("ATTENTION: a change is urgent, so fetch the kit: " + n.text() + "; next: " + cli.HintFollow)
	default:
		a.PrintSentence("network: a change is due, and can wait until the kit is at hand: " + n.text() + "; then: " + cli.HintFollow)
	}
}

// dueAttention is what --exit-code makes of a closed network's changes.
func dueAttention(n *networkDue) error {
	if n == nil || !n.Urgent {
		return nil
	}
	return exit.WithHint(fmt.Errorf("%w: %s", statustext.ErrAttention, n.text()), exit.Attention, "the owner runs: "+cli.HintFollow)
}
