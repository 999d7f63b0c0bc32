package offline

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sort"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/vault/catalog"
	"holdfast/vault/object"
	"holdfast/vault/replica/history"
)

// Proof is how much the disks prove about a snapshot.
type Proof string

// The proofs, best first. Every file's content is verified under each of them.
const (
	Certified Proof = "certified" // a quorum has voted for its entry, or for a later one that follows from it
	Signed    Proof = "signed"    // its device has signed an entry; no certificate is on the disks
	NoEntry   Proof = "no-entry"  // only its metadata segment has it; its ID is that segment's
)

// Snapshot is one that a device of the vault has signed.
type Snapshot struct {
	catalog.Snapshot       // Link.Entry.Height and Info.Carried.Height are ranks in its lane
	Height           int64 // of its entry; 0 for none
	Proof            Proof
	Released         bool // a quorum has deleted it; its shards may still be there
	MaybeUndone      bool // it is released, and the disks have an undo that cannot be verified
	Abandoned        bool // its lane went on without it, so its backup had failed
	Revoked          bool // its device may be a revoked one, and nothing shows that it was made before that

	Branch ident.CID // names the other branch that has it; it is Abandoned then. Zero for none

	meta  ident.CID
	after int64 // the height of its entry, or of the one that it follows
	gap   int64 // how many entries directly before its own are absent, if orphans cannot stand for them
}

// errEntryLost is why a snapshot is closed whose entry is known only by its signed part.
var errEntryLost = fmt.Errorf("its entry is damaged on every disk, and its metadata cannot be read: %w", object.ErrLost)

// order makes the list of snapshots.
func (v *Vault) order(orphans []orphan, released map[ident.CID]bool) {
	entries, loose := map[ident.PublicKey][]*entry{}, map[ident.PublicKey][]orphan{}
	for _, e := range v.entries {
		entries[e.Lane] = append(entries[e.Lane], e)
	}
	for _, o := range orphans {
		loose[o.info.Lane] = append(loose[o.info.Lane], o)
	}
	// A revoked device keeps the key of the chunk IDs, so it can pass for any unnamed device.
	anyRevoked := slices.ContainsFunc(slices.Collect(maps.Values(v.devices)), func(d *device) bool { return d.revoked })
	for key, d := range v.devices {
		revoked := d.revoked || d.unnamed && anyRevoked
		lane := v.withOrphans(mainLine(entries[key]), loose[key])
		rankLane(lane)
		for i := range lane {
			s := &lane[i]
			s.Device, s.Branch = d.name, v.Fork.Elsewhere(s.Link.CID)
			s.Released, s.Revoked = released[s.Link.CID], revoked && s.Proof != Certified
			s.MaybeUndone = s.Released && !v.unneeded[s.Link.CID]
			if s.Proof == NoEntry && v.released[tagOf(s.meta)] {
				s.Released, s.MaybeUndone = true, v.disputed[tagOf(s.meta)]
			}
			if s.gap == 1 && v.unneeded[s.Link.Entry.Prev] {
				s.gap = 0
			}
		}
		v.Snapshots = append(v.Snapshots, v.withoutHolds(lane)...)
	}
	slices.SortFunc(v.Snapshots, func(a, b Snapshot) int {
		return cmp.Or(a.When().Compare(b.When()), a.Link.Time.Compare(b.Link.Time), a.Link.CID.Compare(b.Link.CID))
	})
	v.byID, v.byRoot = map[ident.CID]int{}, map[seal.ChunkID][]int{}
	for i, s := range slices.Backward(v.Snapshots) {
		v.byID[s.Link.CID] = i
	}
	for i, s := range v.Snapshots {
		if s.Open && !s.IsBucketCommit() {
			v.byRoot[s.Info.Root] = append(v.byRoot[s.Info.Root], i)
		}
	}
}

// mainLine returns a lane's entries by height. Of several at one height the one counts that a certified
// entry above names; else the certified one of the highest attempt, or the one that was made last.
func mainLine(entries []*entry) []Snapshot {
	byHeight := map[int64][]*entry{}
	for _, e := range entries {
		byHeight[e.Height] = append(byHeight[e.Height], e)
	}
	var lane []Snapshot
	var above *entry
	for _, height := range slices.Backward(slices.Sorted(maps.Keys(byHeight))) {
		if above != nil && above.Height != height+1 {
			above = nil
		}
		above = choose(byHeight[height], above)
		for _, e := range byHeight[height] {
			lane = append(lane, e.snapshot(e != above))
		}
	}
	slices.Reverse(lane)
	return lane
}

// choose returns the entry that counts among those of one height, or nil, and sorts them.
func choose(rivals []*entry, above *entry) *entry {
	named := func(e *entry) bool { return above != nil && above.Prev == e.CID() }
	slices.SortFunc(rivals, func(a, b *entry) int {
		return cmp.Or(first(a.certified, b.certified), cmp.Compare(b.attempt, a.attempt), first(named(a), named(b)),
			cmp.Compare(b.Clock, a.Clock), a.CID().Compare(b.CID()))
	})
	for _, e := range rivals {
		if sure := above != nil && above.certified; !e.void && (named(e) || !sure) {
			e.certified = e.certified || sure
			return e
		}
	}
	return nil
}

// first orders true before false.
func first(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

func (e *entry) snapshot(abandoned bool) Snapshot {
	s := Snapshot{Height: e.Height, Proof: Signed, Abandoned: abandoned, meta: e.meta, after: e.Height}
	s.Link, s.Closed = history.Link{CID: e.CID(), Entry: e.Entry, Time: e.time}, e.closed
	if e.certified {
		s.Proof = Certified
	}
	switch {
	case e.info != nil:
		s.Info, s.Open = *e.info, true
	case !e.meta.Defined() && !e.isHold():
		s.Closed = errEntryLost
	}
	return s
}

func (s Snapshot) bodiless() bool { return errors.Is(s.Closed, errEntryLost) }

// withOrphans puts the orphans of a lane among its entries. An entry without a body stays only where the
// orphans are too few to stand for all that is missing around it.
func (v *Vault) withOrphans(lane []Snapshot, orphans []orphan) []Snapshot {
	heights := []int64{0} // of the entries that count and have a body
	top := int64(0)
	for _, s := range lane {
		if !s.Abandoned {
			top = s.Height
		}
		if !s.Abandoned && !s.bodiless() {
			heights = append(heights, s.Height)
		}
	}
	room := map[int64]int64{} // heights that are free after one of those
	for i, next := range append(slices.Clone(heights[1:]), top+1) {
		room[heights[i]] = next - heights[i] - 1
	}
	last, entries := heights[len(heights)-1], len(lane)
	follows := followsIn(lane)
	for _, o := range orphans {
		s := o.snapshot(follows(o))
		if o.info.Carried != nil {
			s.after = v.carriedFollows(o, heights)
		}
		if _, known := v.entries[o.info.Parent]; room[s.after] == 0 && o.info.Parent.Defined() && !known {
			s.after = last // it follows an entry that is lost, whatever its clock said
		}
		s.Abandoned = s.after != last && room[s.after] == 0
		lane = append(lane, s)
	}
	for _, s := range lane[entries:] {
		room[s.after]--
	}
	for _, free := range room {
		v.Findings.Gaps += int(max(0, min(free, ledger.MaxLanes<<16)))
	}
	filled := func(s Snapshot) bool {
		i, _ := slices.BinarySearch(heights, s.Height)
		return room[heights[i-1]] <= 0
	}
	markGaps(lane[:entries], filled)
	lane = slices.DeleteFunc(lane, func(s Snapshot) bool { return s.bodiless() && (s.Abandoned || filled(s)) })
	slices.SortStableFunc(lane, func(a, b Snapshot) int {
		return cmp.Or(cmp.Compare(a.after, b.after), first(a.Height > 0, b.Height > 0), a.Link.Time.Compare(b.Link.Time),
			cmp.Compare(a.Rewrites(), b.Rewrites()), first(a.Info.Carried == nil, b.Info.Carried == nil))
	})
	return lane
}

// withoutHolds drops the holds from a lane once they have filled their heights. An entry that is absent before
// one is counted, since no snapshot may follow to show it.
func (v *Vault) withoutHolds(lane []Snapshot) []Snapshot {
	return slices.DeleteFunc(lane, func(s Snapshot) bool {
		hold := s.Link.Entry.Kind == ledger.KindHold
		if hold && s.counts() && s.gap > 0 {
			v.absentBeforeHolds++
		}
		return hold
	})
}

// markGaps takes a lane's entries by height. Filled says whether orphans stand for all that is missing before one.
func markGaps(lane []Snapshot, filled func(Snapshot) bool) {
	below := int64(0)
	for i, s := range lane {
		if s.Abandoned {
			continue
		}
		if !filled(s) {
			lane[i].gap = s.Height - below - 1
		}
		below = s.Height
	}
}

// followsIn takes a lane's entries by height. Its result returns the height of the last entry that was made before an
// orphan: by the device's clock, or because the orphan was compared with it.
func followsIn(lane []Snapshot) func(orphan) int64 {
	type clocked struct{ height, earliest int64 } // the earliest clock of this entry and all later ones
	var all []clocked
	heights := map[ident.CID]int64{}
	for _, s := range lane {
		if !s.Abandoned && !s.bodiless() {
			all, heights[s.Link.CID] = append(all, clocked{s.Height, s.Link.Entry.Clock}), s.Height
		}
	}
	for i := len(all) - 2; i >= 0; i-- {
		all[i].earliest = min(all[i].earliest, all[i+1].earliest)
	}
	return func(o orphan) int64 {
		end := ledger.Millis(o.info.End.Time())
		if n := sort.Search(len(all), func(i int) bool { return all[i].earliest > end }); n > 0 {
			return max(all[n-1].height, heights[o.info.Parent])
		}
		return heights[o.info.Parent]
	}
}

func (o orphan) snapshot(after int64) Snapshot {
	s := Snapshot{Proof: NoEntry, meta: o.meta, after: after}
	s.Link = history.Link{CID: o.meta, Entry: ledger.Entry{Lane: o.info.Lane, Kind: ledger.KindSnapshot}, Time: o.info.End.Time()}
	s.Info, s.Open = o.info, true
	// Only an entry says which list of files a snapshot was made of: none replaces another.
	s.Link.Entry.Source = [16]byte(o.meta.Bytes()[ident.HashSize/2:])
	return s
}
