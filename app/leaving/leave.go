package leaving

import (
	"context"
	"time"

	"holdfast/internal/ident"
	"holdfast/node"
	"holdfast/node/drain"
	"holdfast/node/policy"
)

// Notice is how long owners have to answer before the operator is shown how to go without them. It covers the two
// default cooling-offs of a vault that must appoint guardians first.
const Notice = 30 * 24 * time.Hour

// takenWithin is how long a running node may take to notice a change of its folder.
const takenWithin = 10 * time.Second

// Begin makes the node in dir leave, and gives up on the vaults in without. It can be repeated, and the notice runs
// from the first call.
func Begin(dir string, now time.Time, without ...ident.CID) error {
	return policy.Drain(dir, now, without...)
}

// Cancel keeps the node in the network. Live reports that the running node has taken that up.
func Cancel(ctx context.Context, dir string) (live bool, err error) {
	if err := policy.CancelDrain(dir); err != nil {
		return false, err
	}
	return node.Await(ctx, dir, takenWithin, func(s node.Status) bool { return s.State != node.StateDraining && s.PartialDrain == nil }) == nil, nil
}

// Progress is how far a leaving node is. It can be switched off once Drain.Left reports so.
type Progress struct {
	Drain      drain.Status
	Waits      []Wait
	NoticeEnds time.Time
	Losses     []Loss // nil until the notice has ended
}

// Look asks the node in dir once. Leaving is false until the node has taken up Begin.
func Look(ctx context.Context, dir string, now time.Time) (p Progress, leaving bool, err error) {
	s, err := node.Ask(ctx, dir)
	if err != nil || s.Drain == nil {
		return p, false, err
	}
	p = Progress{Drain: *s.Drain, Waits: Waits(*s.Drain, OwnersOf(ctx, dir)), NoticeEnds: s.Drain.Since.Add(Notice)}
	if waits := Unanswered(p.Waits); len(waits) > 0 && !now.Before(p.NoticeEnds) {
		p.Losses = Losses(ctx, dir, waits)
	}
	p.Waits = Behind(OwnObstacle(dir), p.Waits)
	return p, true, nil
}
