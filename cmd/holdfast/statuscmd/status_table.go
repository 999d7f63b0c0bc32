package statuscmd

import (
	"fmt"
	"slices"

	"holdfast/cmd/holdfast/cli"
	"holdfast/health"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/visible"
	"holdfast/vault/status"
)

// mostHolders is how many holders a status lists without --verbose: first those with which
// something is wrong.
const mostHolders = 16

// printTable lists the holders: what each must have, how many samples it has proved now, and
// since when it has proved to members all that it was asked for.
func printTable(a *cli.App, st status.Status, verbose bool) {
	if len(st.Holders) == 0 {
		return
	}
	holders := slices.Clone(st.Holders)
	if !verbose && len(holders) > mostHolders {
		slices.SortStableFunc(holders, func(x, y status.HolderStatus) int { return wellness(x) - wellness(y) })
		holders = holders[:mostHolders]
	}
	zoneWidth := 12
	if st.Places != nil {
		zoneWidth = 20
	}
	a.Printf("%-16s %-12s %-*s %8s %8s  %s\n", "operator", "node", zoneWidth, "zone", "shards", "proved", "since")
	for _, h := range holders {
		a.Printf("%-16s %-12s %-*s %8d %8s  %s\n", visible.Name(h.Name), h.Node.Short(),
			zoneWidth, visible.Name(h.Zone), h.Shards, fmt.Sprintf("%d/%d", h.Proved, h.Asked), since(h, st))
	}
	if more := len(st.Holders) - len(holders); more > 0 {
		a.Printf("and %s more: %v\n", prose.Plural(more, "holder"), remedy.Command{"status", "--verbose"})
	}
}

func wellness(h status.HolderStatus) int {
	if health.Trouble(h) == "" {
		return 1
	}
	return 0
}

// since says since when a holder has proved all, or in a few words why it has not.
func since(h status.HolderStatus, st status.Status) string {
	switch {
	case h.Err != nil:
		return prose.Cut(health.Reason(h.Err), 30)
	case h.Scant:
		return "shows too little"
	case h.Doubted:
		return "in doubt"
	case h.Missing > 0:
		return "shards missing"
	case h.Proof.IsZero():
		return "not yet"
	}
	return prose.Age(h.Proof, st.Asked) + " ago"
}
