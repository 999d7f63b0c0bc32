package vaultcmd

import (
	"fmt"
	"slices"
	"strings"

	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/vault/charters"
)

// rescueWaits says why a change is a rescue, what it takes, and how sure its result is;
// nothing for any other change.
func rescueWaits(out charters.Changed) []string {
	r := out.Rescue
	if len(r.Lost) == 0 {
		return nil
	}
	ch := out.Charter
	who := fmt.Sprintf("%d of %d guardians approve it", ch.Threshold, len(ch.Guardians))
	if len(ch.Guardians) == 0 {
		who = "there are no guardians to approve it"
	}
	sure := remedy.Stepf("nothing that was acknowledged can be left out")
	if !r.Certain {
		sure = remedy.Stepf("nothing that was acknowledged is left out, unless members hide it: compare %v afterwards", remedy.Command{"snapshots"})
	}
	return []string{
		fmt.Sprintf("%s have lost their votes, and the other %d members are not a quorum: this is a rescue", strings.Join(slices.Sorted(slices.Values(r.Lost)), ", "), r.Kept),
		fmt.Sprintf("%s, and it waits for %s, during which it can be vetoed", who, prose.FormatSpan(ch.RescueWait())),
		fmt.Sprintf("%d members that still have their votes then take part; %s", r.Needed, sure),
	}
}
