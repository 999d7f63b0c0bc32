//go:build slow

package status

import (
	"errors"
	"math/rand/v2"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/shardrpc"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
)

// read is a check that finds every fault of the shelves.
func (b *rollBed) read(full bool) *Reading {
	r := &Reading{Began: time.Unix(1, 0), Full: full, Shards: map[ident.CID][]Seen{}}
	for s := range b.m.All() {
		for i, number := range s.Held {
			f, ref := b.shelf(number), shardrpc.Ref{Segment: s.CID, Index: i}
			listed := f.err == nil && !f.gone[ref]
			r.Shards[s.CID] = append(r.Shards[s.CID], Seen{Node: f.key.Public(), Listed: listed, Good: listed && !f.lost[ref]})
		}
	}
	return r
}

// closing is the status after a check. It takes no samples, so it finds only what holders admit.
func (b *rollBed) closing(r *Reading, reports []ledger.AuditReport) Status {
	v := ledgertest.NewVault("verdict", 4)
	s := inspect(&replica.Replica{History: history.New("")})
	s.VoteAs(v.Charter)
	st := Status{charter: v.Charter, Believable: 3, Voters: replica.Voters{Members: 4, Quorum: 3, Able: 4}}
	s.takeRolls(&st, b.m, b.call(0), reports)
	s.weighReading(&st, b.m, r)
	return st
}

// audits are three members' reports about the first holder.
func (b *rollBed) audits(h ledger.HolderReport) (all []ledger.AuditReport) {
	h.Node, h.State, h.Shards = b.m.Holders()[0].Node, ledger.HolderOK, int64(b.m.Len())
	for i := range byte(3) {
		all = append(all, ledger.AuditReport{Operator: ident.PublicKey{i}, Holders: []ledger.HolderReport{h}})
	}
	return all
}

// The code is 2/4. During the check, each of the first holders lists one corrupt shard, of different segments.
func TestClosingStatus(t *testing.T) {
	type result struct {
		verdict   Verdict
		operators int
	}
	safe, reduced, missing := result{VerdictSafe, 2}, result{VerdictReduced, 1}, result{VerdictMissing, 0}
	for name, c := range map[string]struct {
		corrupt       int
		then          func(b *rollBed, r *Reading)
		before, after ledger.HolderReport
		partial, full result
	}{
		"no fault":      {partial: safe, full: safe},
		"one caught":    {corrupt: 1, partial: reduced, full: reduced},
		"two caught":    {corrupt: 2, partial: missing, full: reduced},
		"three caught":  {corrupt: 3, partial: result{VerdictDoubtful, -1}, full: reduced},
		"another dies":  {corrupt: 1, then: func(b *rollBed, _ *Reading) { b.shelf(3).err = errors.New("unplugged") }, partial: missing, full: missing},
		"another busy":  {corrupt: 1, then: func(b *rollBed, _ *Reading) { b.shelf(3).err = shardrpc.ErrBusy }, partial: missing, full: reduced},
		"a volume goes": {then: func(b *rollBed, _ *Reading) { b.shelf(3).partial = true }, partial: reduced, full: reduced},
		"late admission": {corrupt: 2, partial: missing, full: reduced, then: func(b *rollBed, _ *Reading) {
			b.shelf(0).gone, b.shelf(1).gone = b.shelf(0).lost, b.shelf(1).lost
		}},
		"a caught holder loses more": {corrupt: 2, then: func(b *rollBed, _ *Reading) { b.shelf(0).gone[b.ref(5, 0)] = true }, partial: missing, full: missing},
		"an unread segment":          {corrupt: 2, then: func(b *rollBed, r *Reading) { delete(r.Shards, b.ref(5, 0).Segment) }, partial: missing, full: missing},
		"moved to a caught holder":   {corrupt: 2, then: func(b *rollBed, _ *Reading) { b.m.Move(b.ref(0, 0).Segment, 3, 1) }, partial: result{VerdictDoubtful, -1}, full: missing},
		"an earlier finding":         {before: ledger.HolderReport{Missing: 2}, after: ledger.HolderReport{Missing: 2}, partial: reduced, full: safe},
		"a later finding":            {before: ledger.HolderReport{Missing: 2}, after: ledger.HolderReport{Missing: 3}, partial: reduced, full: reduced},
		"the same finding":           {corrupt: 2, after: ledger.HolderReport{Missing: 1}, partial: missing, full: reduced},
		"failed earlier":             {before: ledger.HolderReport{Failed: 1}, after: ledger.HolderReport{Failed: 1}, partial: reduced, full: safe},
		"failed since":               {after: ledger.HolderReport{Failed: 1}, partial: reduced, full: reduced},
	} {
		for full, want := range map[bool]result{false: c.partial, true: c.full} {
			b := newRollBed(t, 9)
			for i := range c.corrupt {
				b.shelf(i).lost[b.ref(i, i)] = true
			}
			r := b.read(full)
			if r.Audits = b.audits(c.before); c.then != nil {
				c.then(b, r)
			}
			st := b.closing(r, b.audits(c.after))
			if got := (result{st.Findings(proven).Verdict(), st.Withstands}); got != want {
				t.Errorf("%s, full check: %v: got %v, want %v", name, full, got, want)
			}
			if want == safe && st.Read.IsZero() == full {
				t.Errorf("%s, full check: %v: read since %v", name, full, st.Read)
			}
		}
	}
}

// Whichever faults a check and its status see between them, the lost segments are exact and no margin is overstated.
func TestClosingStatusAgainstTheTruth(t *testing.T) {
	const segments = 4
	for seed := range uint64(200) {
		random, b := rand.New(rand.NewPCG(seed, 0)), newRollBed(t, segments)
		harm := func(kinds int) {
			for range random.IntN(4) {
				i := random.IntN(4)
				switch ref := b.ref(random.IntN(segments), i); random.IntN(kinds) {
				case 0:
					b.shelf(i).err = errors.New("unplugged")
				case 1, 2:
					b.shelf(i).gone[ref] = true
				default:
					b.shelf(i).lost[ref] = true
				}
			}
		}
		harm(7)
		r := b.read(seed%2 == 0)
		harm(3)
		st, truth := b.closing(r, nil), b.m.Loss()
		for id, shards := range b.read(true).Shards {
			for i, seen := range shards {
				if !seen.Good {
					truth.Shard(id, i)
				}
			}
		}
		if lost, may := b.m.Judge(truth).LostCount, b.m.Withstands(truth); st.Report.LostCount != lost || st.Withstands > may {
			t.Fatalf("seed %d: %d lost and %d operators to spare, in truth %d and %d", seed, st.Report.LostCount, st.Withstands, lost, may)
		}
	}
}

func TestSearchedSegmentIsReadableWithoutMargin(t *testing.T) {
	b := newRollBed(t, 3)
	for i := range 3 {
		b.shelf(i).gone[b.ref(0, i)] = true
	}
	r := b.read(true)
	r.Searched = []ident.CID{b.ref(0, 0).Segment}
	for died, want := range []Verdict{VerdictMissing, VerdictLost} {
		st := b.closing(r, nil)
		if got := st.Findings(proven).Verdict(); got != want || st.Withstands != -died || len(st.Report.Lost) != died {
			t.Errorf("%d holders died after the search: %s, %d operators may fail, lost: %v", died, got, st.Withstands, st.Report.Lost)
		}
		b.shelf(3).err = errors.New("unplugged")
	}
}
