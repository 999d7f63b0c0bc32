package compact

import (
	"context"
	"fmt"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/carry"
	"holdfast/vault/catalog"
)

// Plan is the compaction of this device's lane. It outlives the session that it was made with.
type Plan struct {
	Gain           // as of New
	Steps  []*Step // oldest first; Run renews them
	Others []Other
	Later  Later

	all             []*Step // of the vault
	own             *usage
	chosen, blocked ledger.Spans
	deferred        map[ident.CID]bool    // retired segments that a partial plan leaves alone
	failed          map[ident.CID]error   // snapshots that could not be read or replaced
	verified        map[[2]ident.CID]bool // old and new snapshot
	needed          map[ident.CID]bool    // segments of the verified replacements
}

// Later is what a plan leaves to a later one, because the nodes do not take it now.
type Later struct {
	Segments int
	Freed    int64
	FitsKept bool // a part would fit the room that the nodes keep for others
	Quota    bool // the limit is this device's quota
}

// Other is what another device would gain. Only it can: a device reuses no other lane's chunks.
type Other struct {
	Gain
	Device  string
	Revoked bool
}

// New reads the trees of all snapshots and changes nothing in the vault. A segment is repacked if more than
// the part maxUnused of it is unused, which counts as at least LeastUnused. Where the nodes keep room for
// others, the plan has only the segments that fit.
func New(ctx context.Context, s *vault.Session, maxUnused float64) (*Plan, error) {
	if err := s.Replica.CheckRead(); err != nil {
		return nil, err
	}
	p := &Plan{own: &usage{}, failed: map[ident.CID]error{}, verified: map[[2]ident.CID]bool{}, needed: map[ident.CID]bool{}}
	s.Replica.FindForeign()
	steps, err := listSteps(ctx, s, nil)
	if err != nil {
		return nil, err
	}
	for _, lane := range s.Replica.DeviceLanes() {
		if err := p.addLane(ctx, s, lane, steps, max(maxUnused, LeastUnused)); err != nil {
			return nil, fmt.Errorf("measure the segments of device %s: %w", s.Replica.History.DeviceRef(lane), err)
		}
	}
	for _, st := range with(steps, carry.Unknown) {
		if st.Snapshot.Open {
			p.failed[st.Snapshot.Link.CID] = st.Why
		}
	}
	p.all, p.Steps = steps, p.own.concerned(steps, p.chosen, p.blocked)
	return p, nil
}

func (p *Plan) addLane(ctx context.Context, s *vault.Session, lane ident.PublicKey, steps []*Step, maxUnused float64) error {
	u, err := listSegments(ctx, s, lane)
	if err != nil {
		return err
	}
	if err := u.measure(ctx, s, steps); err != nil {
		return err
	}
	if lane == s.Replica.Device() {
		p.own = u
		p.chooseOwn(ctx, s, steps, maxUnused)
		return nil
	}
	chosen, _ := u.choose(steps, maxUnused, nil)
	if g := u.gain(steps, chosen); g.Segments > 0 {
		p.Others = append(p.Others, Other{g, s.Replica.History.DeviceRef(lane), s.Replica.History.Revoked[lane]})
	}
	return nil
}

func (p *Plan) chooseOwn(ctx context.Context, s *vault.Session, steps []*Step, maxUnused float64) {
	u, stuck := p.own, p.holdUnreusable(s, steps)
	p.chosen, p.blocked = u.choose(steps, maxUnused, backuprun.Retired(s))
	p.blocked = p.blocked.Union(stuck.Common(u.numbers(func(seg *segment) bool { return !seg.Meta && seg.sparse(maxUnused) })))
	p.Gain = u.gain(steps, p.chosen)
	p.fitRoom(ctx, s, steps)
}

// GainWith returns the Gain of a plan with another limit, and reads no tree for that. It is for a plan that has not run.
func (p *Plan) GainWith(ctx context.Context, s *vault.Session, maxUnused float64) Gain {
	var steps []*Step
	for _, st := range p.all {
		open := *st
		if open.Action == Repack {
			open.Action = movable
		}
		steps = append(steps, &open)
	}
	other := &Plan{own: p.own}
	other.chooseOwn(ctx, s, steps, max(maxUnused, LeastUnused))
	return other.Gain
}

// holdUnreusable leaves alone the snapshots with segments that no commit builds on, and returns those segments.
// So this machine also signs nothing that another one has made with its key.
func (p *Plan) holdUnreusable(s *vault.Session, steps []*Step) ledger.Spans {
	reusable := backuprun.ReusableEntries(s)
	stuck := p.own.numbers(func(seg *segment) bool { return !reusable[seg.Entry] || s.Replica.IsForeign(seg.Entry) })
	for _, st := range with(steps, movable) {
		if p.own.keepsAny(st, stuck) || s.Replica.IsForeign(st.Snapshot.Link.CID) {
			st.hold(errNoReuse)
		}
	}
	return stuck
}

// With returns the steps that have one of the actions.
func (p *Plan) With(actions ...carry.Action) []*Step { return with(p.Steps, actions...) }

// Waits returns what stands between the request and the erasure; see carry.Waits.
func (p *Plan) Waits(s *vault.Session) (retained time.Time, cooling, trash time.Duration) {
	var old []catalog.Snapshot
	for _, st := range p.With(Repack, carry.Replaced, carry.Drop, carry.Asked) {
		old = append(old, st.Snapshot)
	}
	return carry.Waits(s, old)
}
