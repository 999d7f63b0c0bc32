package leaving

import (
	"context"
	"slices"

	"holdfast/node"
	"holdfast/node/drain"
)

// Harm is what becomes of a vault's stored data without the node.
type Harm int

// The harms.
const (
	Unknown Harm = iota // the node cannot tell
	None                // the node holds none of it
	Margin              // all of it stays readable
	Data                // some of it cannot be read from the nodes that are up and stay
)

// Loss is what a vault would lose if the node were switched off now.
type Loss struct {
	Vault
	Harm  Harm
	Spare int  // with Margin: how many more pieces of the weakest data may be lost
	Stops bool // it would take no more backups
}

// Unanswered returns the waits that do not end by themselves.
func Unanswered(waits []Wait) []Wait {
	return slices.DeleteFunc(slices.Clone(waits), func(w Wait) bool { return w.For == Nodes })
}

// Losses has one entry for each vault in waits. A node that does not answer leaves each of them Unknown.
func Losses(ctx context.Context, dir string, waits []Wait) []Loss {
	report, _ := node.CanStop(ctx, dir, nil)
	return lossesIn(report, waits)
}

func lossesIn(report drain.StopReport, waits []Wait) (all []Loss) {
	for _, w := range waits {
		if slices.ContainsFunc(all, func(l Loss) bool { return l.ID == w.ID }) {
			continue
		}
		l := Loss{Vault: w.Vault}
		if i := slices.IndexFunc(report.Vaults, func(v drain.StopVault) bool { return v.Vault == w.ID }); i >= 0 {
			v := report.Vaults[i]
			needsVote := slices.Contains([]Cause{OwnerReplaces, MembersReplace, Held}, w.For)
			l.Stops = needsVote && v.Up < v.Quorum
			switch {
			case v.Member && v.Segments == 0 && v.Unknown == "" && v.Logs == 0:
				l.Harm = None
			case v.Spare == nil || v.Logs > 0: // the newest writes to buckets are not counted
			case *v.Spare < 0:
				l.Harm = Data
			default:
				l.Harm, l.Spare = Margin, *v.Spare
			}
		}
		all = append(all, l)
	}
	return all
}
