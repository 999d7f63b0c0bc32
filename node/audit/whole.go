package audit

import (
	"slices"

	"holdfast/ledger/custody"
)

// This file holds the rule of when a holder has failed as a whole. Shard by shard one that
// has dropped nearly all would be found out in months.
//
// Too few proofs in two rounds, and all that is not proved since counts as lost,
// whatever the reason given.
//
// Two sums are kept of the groups that are drawn at random, so that no single success
// makes up for many failures. Neither falls below 0; docs/spec/custody.md derives the limits.

const (
	// A group that the holder lacks, or sends wrong, counts as much as this many proofs.
	// The sum grows for one that lacks more than a quarter of what it lists.
	lackStep  = 3
	lacksMost = 27
	// The other sum grows for one that shows less than half, excuses and silence included.
	scantMost = 13
	// Repair may return admitted shards to their holder, which could admit them again in every round.
	excusesMost = 4
	excuseCost  = 12 // flawless rounds
)

// whole is what the groups drawn at random say of a holder as a whole. Times are in
// milliseconds, 0 for never.
type whole struct {
	Lacks  int64 `cbor:"lacks,omitempty"`  // what speaks for its lacking much that it lists, 0 to lacksMost
	Begun  int64 `cbor:"begun,omitempty"`  // since when that is above 0
	Scant  int64 `cbor:"scant,omitempty"`  // what speaks for its showing too little, 0 to scantMost
	Failed int64 `cbor:"failed,omitempty"` // since when it has failed
	Clean  int64 `cbor:"clean,omitempty"`  // groups proved since, less lackStep for each that was not shown; from 0 on after one that was lacking
	Shown  int64 `cbor:"shown,omitempty"`  // shards of which one was, each counted once

	relapse int64 // like Lacks, of the shards that were shown, whatever the reason given; not stored
}

// drawn is what came of the groups that were drawn for a holder that answers.
type drawn struct {
	proved  []custody.Shard
	lacks   []custody.Shard // it does not have them, or sends other bytes
	untold  []custody.Shard // it does not answer for them, or cannot tell now
	refused []custody.Shard // whole requests were
}

// drawsOf sorts what has come of one kind of draw, before anything else is asked. Each kind has its own
// sums: proofs of small shards must not cover for large ones, or the other way round.
func (w *visit) drawsOf(byShard bool) (d drawn) {
	of := func(picks []pick) []pick {
		return slices.DeleteFunc(slices.Clone(picks), func(p pick) bool { return p.byShard != byShard })
	}
	// SPEC: The proof of a challenge that was refused before does not count, since the holder may have chosen it.
	proofs := slices.DeleteFunc(of(w.proofs), func(p pick) bool { return p.refused })
	d.proved, d.refused = shardsOf(proofs), shardsOf(of(w.declined))
	for _, p := range of(w.failed) {
		if slices.Contains(w.denied, p.Shard) || slices.Contains(w.lied, p.Shard) {
			d.lacks = append(d.lacks, p.Shard)
		} else {
			d.untold = append(d.untold, p.Shard)
		}
	}
	return d
}

// knownAmong returns the shards of some challenges that are known to be missing. It is called before
// they are sent: a holder could otherwise admit each loss as it is drawn, and none would be news.
func (b *Board) knownAmong(at place, picks []pick) map[custody.Shard]bool {
	known := map[custody.Shard]bool{}
	for _, p := range picks {
		known[p.Shard] = b.knows(at, p.Shard)
	}
	return known
}

// counts says how many groups were proved, how many are lacking and how many were not
// shown, those of shards left out that were known to be missing: these are repaired already,
// and say nothing about the others.
func (w *visit) counts(d drawn) (proved, lacks, untold int64) {
	if w.contact != Served || w.admits(d) {
		return 0, 0, 0
	}
	return w.tally(d)
}

// tally is counts, for any round.
func (w *visit) tally(d drawn) (proved, lacks, untold int64) {
	news := func(shards []custody.Shard) (n int64) {
		for _, s := range shards {
			if !w.known[s] {
				n++
			}
		}
		return n
	}
	return int64(len(d.proved)), news(d.lacks), news(d.untold) + int64(len(d.refused))
}

// admits reports whether the round's inventory explains the draws that were not proved.
//
// SPEC: A round does not count if its inventory newly admits at least half the loss that its draws suggest.
// A holder has four such rounds, and regains one for every twelve flawless ones.
func (w *visit) admits(d drawn) bool {
	proved, lacks, untold := w.tally(d)
	missed, admitted := lacks+untold, int64(len(w.lacking)-len(w.back))
	return w.excusable && missed > 0 && admitted > 0 && 2*admitted*(proved+missed) >= missed*w.presumed
}

// heard takes in what came of a round's draws.
func (w *whole) heard(proved, lacks, untold, now int64) {
	w.Lacks = min(max(w.Lacks+lackStep*lacks-proved, 0), lacksMost)
	w.Scant = min(max(w.Scant+lacks+untold-proved, 0), scantMost)
	switch {
	case w.Lacks == 0:
		w.Begun = 0
	case w.Begun == 0 || w.Begun > now: // the clock was set back
		w.Begun = now
	}
	w.Failed = min(w.Failed, now)
	if w.Clean = max(w.Clean+proved-lackStep*untold, 0); lacks > 0 {
		w.Clean = 0
	}
}

// fails says whether a holder has failed: in two rounds it has lacked too much of what it
// lists, or it has shown too little for as long as a silent one is waited for.
func (w whole) fails(lacks, now int64, m mute, rules Rules) bool {
	apart := now-w.Begun >= rules.Every.Milliseconds()/2
	return lacks > 0 && w.Lacks == lacksMost && apart || m.Some && m.For >= rules.RepairAfter.Milliseconds()
}

// recovered says whether a holder that had failed has shown that it has what it lists: by
// as many proofs, with none lacking, as find that one in a hundred is gone, and an inventory
// that was compared since; or by a proof of every single shard that is not known to be
// missing. A few excuses, as on a slow line, delay that and do not prevent it.
func (w whole) recovered(inventory, shards, missing int64) bool {
	return inventory > w.Failed && (w.Clean >= SamplesForOnePercent || w.Shown+missing >= shards)
}

// closerLook is how many groups are drawn besides the usual ones: as many as clear the holder of
// what speaks against it if it proves them all.
func (w whole) closerLook() int64 {
	if w.Failed > 0 && w.Clean > 0 {
		return alertShare
	}
	return max(w.Lacks, 2*w.Scant)
}
