package cli

import (
	"fmt"

	"holdfast/ledger"
	"holdfast/p2p/poll"
)

const WentBack = "the operators show less than this machine has seen before"

// PlainlyNewest is a short NewestFound, behind a separator. It is empty if there is no doubt.
func PlainlyNewest(st poll.Standing) string {
	switch {
	case len(st.Older) > 0:
		return "; newer ones are missing: the operators show less than this machine has seen before"
	case st.Freshness == ledger.FreshProven:
		return ""
	}
	return "; newer ones may exist: " + st.Shortfall()
}

// PlainlyNewest is the function of that name in the terms of this command.
func (a *App) PlainlyNewest(st poll.Standing) string {
	text := PlainlyNewest(st)
	if text == "" || !a.HidesNetwork() {
		return text
	}
	return "; " + a.NewestFound(st)
}

// NewestFound says how sure it is that no member knows a newer snapshot than this machine.
func (a *App) NewestFound(st poll.Standing) string {
	store := a.Situation()
	switch {
	case !store.Alone && !store.Elsewhere:
		return NewestFound(st)
	case len(st.Older) > 0:
		return "newer entries are missing: the store shows less than this machine has seen before"
	case st.Freshness == ledger.FreshProven:
		return "newest snapshot found"
	}
	return "newer snapshots may exist: " + store.Cause()
}

// NewestFound is App.NewestFound for a vault in a network.
func NewestFound(st poll.Standing) string {
	silent := st.Members - st.Answers
	switch {
	case len(st.Older) > 0:
		return "newer entries are missing: " + WentBack
	case st.Freshness == ledger.FreshProven:
		return fmt.Sprintf("newest snapshot found (%d of %d members answered, enough to prove it)", st.Answers, st.Members)
	case len(st.Refused) > 0:
		return "newer snapshots may exist: " + st.Refusals()
	case silent == 1:
		return "newest snapshot found; 1 member that did not answer may know a newer one"
	case st.Freshness == ledger.FreshUnlessHidden:
		return fmt.Sprintf("newest snapshot found; %d members that did not answer may know a newer one", silent)
	}
	return fmt.Sprintf("it is not known whether there are newer snapshots: only %d of %d operators answered", st.Answers, st.Members)
}
