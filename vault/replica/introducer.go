package replica

import (
	"context"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/p2p/poll"
	"holdfast/vault/replica/history"
)

// introducerLimit is short, since the caller has another way.
const introducerLimit = 3 * time.Second

// AskIntroducer asks one member which entry introduces a segment, and caches that entry's body. The entry is in the
// verified history. The caller checks whether it has the segment.
func (rep *Replica) AskIntroducer(ctx context.Context, segment ident.CID) (history.Link, error) {
	ctx, cancel := pace.Within(ctx, introducerLimit)
	defer cancel()
	m, begun := rep.readiest()[0], time.Now()
	body, err := rep.Member(m).BodyWith(ctx, rep.vault, segment)
	if rep.paces.note(m.Node, time.Since(begun), nil); err != nil { // a member that lacks the verb refuses, which is no fault
		return history.Link{}, err
	}
	id := ident.SumDagCBOR(body)
	for _, lane := range rep.History.Lanes {
		if i := slices.IndexFunc(lane, func(l history.Link) bool { return l.Entry.Body == id }); i >= 0 {
			rep.History.CacheBody(lane[i], body)
			return lane[i], nil
		}
	}
	return history.Link{}, fmt.Errorf("%w: %s sent the body of no known entry", poll.ErrFork, m.Name)
}
