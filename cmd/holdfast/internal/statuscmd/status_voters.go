package statuscmd

import (
	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/statustext"
	"holdfast/vault/replica"
)

// printVoters names the members that have lost their votes, and what to do.
func printVoters(a *cli.App, v replica.Voters) {
	if len(v.Lost) > 0 {
		a.PrintHint("ATTENTION: %s; %s; next: %s", v.Names(), statustext.UntilStuck(v), hintRenew)
	}
}
