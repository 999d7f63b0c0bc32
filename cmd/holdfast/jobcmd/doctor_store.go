package jobcmd

import (
	"context"

	"holdfast/cmd/holdfast/thisstore"
	"holdfast/health/situation"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/node"
	"holdfast/p2p/poll"
)

// folders checks the folders of this machine's store, as this command and as the store's service find them.
func (e *examination) folders(ctx context.Context, store situation.Store) {
	if len(store.Folders) == 0 {
		return
	}
	if by, isAway := thisstore.UnmountedBy(e.a, e.vault); isAway {
		e.good("store", "job %s keeps the disk with %s unmounted between its runs", by.Name, prose.Some(by.Unmounted))
		return
	}
	if store.HasFault() {
		_ = thisstore.CheckSight(ctx, e.a) // the second look finds the same
		store = situation.OfProfile(e.home, e.vault)
	}
	if store.HasFault() {
		e.note(node.Bad, "store", remedy.Stepf("%v", store.Next()), "%s", store.Cause())
		return
	}
	e.good("store", "%s can be used", prose.Some(store.Paths()))
}

// seats is members for a lone owner. A folder that is at fault has a check of its own.
func (e *examination) seats(st poll.Standing, quorum int, store situation.Store) {
	switch {
	case store.HasFault():
	case st.Answers < st.Members:
		result := node.Dubious
		if st.Answers < quorum {
			result = node.Bad
		}
		e.note(result, "store", remedy.Stepf("%v", store.Next()), "%s", store.Holding(st.Silent...).Cause())
	case len(st.Older) > 0:
		e.note(node.Bad, "store", remedy.Command{"check"}.Step(), "it shows an older history than this machine has seen")
	}
}
