package move

import (
	"context"
	"slices"
	"strings"

	"holdfast/gateway/bucketcopy"
	"holdfast/internal/ident"
	"holdfast/snapshot/loss"
	"holdfast/vault/datakind"
	"holdfast/vault/oldvault"
)

// This file holds the rule of when the new vault has everything. A pass may skip only what the note shows to be read back.

// past is what the old vault keeps of its buckets beside their present state. No pass carries it after the switch.
type past struct {
	states []ident.CID // that are held
	losses []loss.InBucket

	inKeptBranch bool // a branch whose snapshots are carried has written to the buckets too
}

// hasAll reports whether a pass has proved that nothing exists only in the old vault. What its owner has deleted does
// not count. A kind of data counts as missing until the pass has entered it in its result.
//
// SPEC: Whatever was not read back withholds it, also if the owner chose to leave it behind.
func (n Note) hasAll(r Result, old past) bool {
	lacksKind := len(r.Kinds) == 0 || slices.ContainsFunc(r.Kinds, func(c datakind.Coverage) bool { return c.LeftOut != "" || c.Damaged })
	lacksPresent := r.Lost != 0 || n.isChosen() || lacksKind
	lacksPast := old.keepsLoss() || old.inKeptBranch || n.lacksState(old)
	return !lacksPresent && !lacksPast && len(r.Behind.Seconds) == 0
}

func (n Note) isChosen() bool { return len(n.Skip)+len(n.Leave) > 0 || !n.BucketsAt.IsZero() }

// keepsLoss reports whether a state from before a sudden loss is kept. No pass reads that back.
func (old past) keepsLoss() bool {
	return slices.ContainsFunc(old.losses, func(l loss.InBucket) bool { return l.Kept })
}

func (n Note) lacksState(old past) bool {
	return slices.ContainsFunc(old.states, func(state ident.CID) bool { return !slices.Contains(n.StatesRead, state) })
}

// leftNothing reports whether the move has carried everything. Of an older program's move, only the result is known.
func (n Note) leftNothing() bool {
	if n.Carried == nil {
		return n.AsOf.IsZero() && n.Result.Proven() && n.hasAll(n.Result, past{})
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

// findStates asks the new vault for the held states that an older program has read back without a note.
func (p *pass) findStates(ctx context.Context, copied *bucketcopy.Source) error {
	for _, state := range p.from.held {
		isWhole, err := copied.HasWholeCopy(ctx, state)
		if err != nil {
			return err
		}
		if isWhole && !slices.Contains(p.StatesRead, state) {
			p.StatesRead = append(p.StatesRead, state)
		}
	}
	return nil
}

// noteCarried ends a pass.
func (p *pass) noteCarried() {
	writesBuckets := func(i int) bool { return slices.ContainsFunc(p.from.Fork.All[i].Own, isBucketCommit) }
	old := past{p.from.held, p.from.losses.Losses, slices.ContainsFunc(p.from.kept, writesBuckets)}
	p.Carried = &oldvault.Carried{
		Writes: oldvault.WritesOf(p.from.Replica), Whole: p.short == nil && p.hasAll(p.result, old),
		Unread: p.result.Lost > 0, Chosen: p.isChosen() || old.inKeptBranch, LacksStates: p.lacksState(old), KeepsLoss: old.keepsLoss(),
	}
	p.Carried.SecondsUntil = lastUntil(p.from.seconds)
	if p.short != nil {
		p.Carried.NoRoom = len(p.short.Snapshots) > 0 || p.short.Buckets != nil
	}
	if p.Copy != nil { // it may be from before the earlier move had ended
		p.Earlier = nil
	}
	p.noteDoubts(p.result.Doubts)
}

// noteDoubts keeps the cause of the first doubt, without its advice.
func (n *Note) noteDoubts(doubts []string) {
	n.Carried.Proven, n.Carried.Doubt = len(doubts) == 0, ""
	if len(doubts) > 0 {
		n.Carried.Doubt, _, _ = strings.Cut(doubts[0], ";")
	}
}
