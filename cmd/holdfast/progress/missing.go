package progress

import (
	"holdfast/cmd/holdfast/cli"
	"holdfast/p2p/poll"
)

// SayMissing names the members that a command goes on without.
func SayMissing(a *cli.App, st poll.Standing) {
	if a.HidesNetwork() { // the store has warned of a missing folder
		if len(st.Silent) > 0 && !a.Situation().HasFault() {
			a.Say(partHangs)
		}
		return
	}
	if down := st.Down(); len(down) > 0 {
		a.Say("%s", Hangs(down))
	}
	if len(st.Refused) > 0 {
		a.Say("%s; going on with the others", st.Refused.String())
	}
}
