package move

import (
	"context"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/vault/datakind"
	"holdfast/internal/vault/loss"
	"holdfast/internal/vault/oldvault"
)

// This file holds the rule of when the new vault has everything. A pass may skip only what the note shows to be read back.

// past is what the old vault keeps of its buckets beside their present state. No pass carries it after the switch.
type past struct {
	states []ident.CID // that are held
	losses []loss.InBucket
}

// hasAll reports whether a pass has proved that nothing exists only in the old vault. What its owner has deleted does
// not count. A kind of data counts as missing until the pass has entered it in its result.
//
// SPEC: Whatever was not read back withholds it, also if the owner chose to leave it behind.
func (n Note) hasAll(r Result, old past) bool {
	isChosen := len(n.Skip)+len(n.Leave) > 0 || !n.BucketsAt.IsZero()
	lacksKind := len(r.Kinds) == 0 || slices.ContainsFunc(r.Kinds, func(c datakind.Coverage) bool { return c.LeftOut != "" || c.Damaged })
	keepsLoss := slices.ContainsFunc(old.losses, func(l loss.InBucket) bool { return l.Kept }) // no pass reads the state before it back
	lacksPresent := r.Lost != 0 || isChosen || lacksKind
	lacksPast := keepsLoss || n.lacksState(old)
	return !lacksPresent && !lacksPast
}

func (n Note) lacksState(old past) bool {
	return slices.ContainsFunc(old.states, func(state ident.CID) bool { return !slices.Contains(n.StatesRead, state) })
}

// leftNothing reports whether the move has carried everything. Of an older program's move, only the result is known.
func (n Note) leftNothing() bool {
	if n.Carried == nil {
		return n.Result.Proven() && n.hasAll(n.Result, past{})
	}
	return n.Carried.Proven && n.Carried.Whole
}

// noteBucketsRead follows the comparison of the buckets with their copies.
func (p *pass) noteBucketsRead() {
	if p.buckets.Failures() == 0 {
		p.Number = p.from.buckets.Number
	}
	if p.gapped {
		return
	}
	for _, state := range p.statesToCarry() {
		if !slices.Contains(p.StatesRead, state.Entry) {
			p.StatesRead = append(p.StatesRead, state.Entry)
		}
	}
}

// noteCarried ends a pass.
func (p *pass) noteCarried(ctx context.Context) {
	old := past{p.from.held, p.from.losses.Losses}
	hadNoRoom := p.Carried != nil && p.Carried.NoRoom
	wasShort := p.Stage == Moved && p.lacksState(old) && hadNoRoom
	p.Carried = &oldvault.Carried{
		Entries: oldvault.Entries(p.from.Replica), Newest: p.from.newestCommit(ctx), Proven: len(p.result.Doubts) == 0,
		Whole: p.short == nil && p.hasAll(p.result, old), NoRoom: p.short != nil || wasShort, LacksStates: p.lacksState(old),
	}
}

// newestCommit returns when the last entry of any device was certified; zero if that cannot be proved.
func (s *source) newestCommit(ctx context.Context) (newest time.Time) {
	for _, lane := range s.DeviceLanes() {
		links := s.History.Lanes[lane]
		if len(links) == 0 {
			continue
		}
		last := links[len(links)-1]
		if s.ProveTime(ctx, &last) != nil {
			return time.Time{}
		}
		if last.Time.After(newest) {
			newest = last.Time
		}
	}
	return newest
}
