package requests

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/replica/releases"
)

// Deletion is what a certified request has taken out of the list of snapshots.
type Deletion struct {
	Request   ident.CID
	Snapshots int
	At        time.Time // when members last released something by it
	Until     time.Time // so long enough members take it back, by their clocks; zero: no more
	Unknown   bool      // too few members have told until when
}

// Deletions asks the members until when the snapshots that were deleted can be brought back.
// Those that go for good last come first.
func (desk *Desk) Deletions(ctx context.Context) []Deletion {
	return deletionsOf(ctx, desk.Council(), desk.Releases)
}

func deletionsOf(ctx context.Context, members poll.Council, r *releases.Set) []Deletion {
	all, _ := deletedBy(ctx, members, r)
	return all
}

// deletedBy returns the deletions, and the sorted snapshots of each by its request. A snapshot that several
// requests have deleted comes back only if all are undone, so it belongs to the one that ends first.
//
// SPEC: If several requests have deleted a snapshot, the first trash time to end counts.
func deletedBy(ctx context.Context, members poll.Council, r *releases.Set) ([]Deletion, map[ident.CID][]ident.CID) {
	all, place := deadlines(ctx, members, r), map[ident.CID]int{}
	for i, d := range all {
		place[d.Request] = i
	}
	entries := map[ident.CID][]ident.CID{}
	for _, entry := range slices.SortedFunc(maps.Keys(r.Forgotten), ident.CID.Compare) {
		first := slices.MaxFunc(r.Forgotten[entry], func(a, b ident.CID) int { return place[a] - place[b] })
		entries[first] = append(entries[first], entry)
		all[place[first]].Snapshots++
	}
	return slices.DeleteFunc(all, func(d Deletion) bool { return d.Snapshots == 0 }), entries
}

// deadlines returns a Deletion, without Snapshots, for every request that has forgotten one. Those that end last come first.
func deadlines(ctx context.Context, members poll.Council, r *releases.Set) []Deletion {
	deleting := map[ident.CID]bool{}
	for _, requests := range r.Forgotten {
		for _, request := range requests {
			deleting[request] = true
		}
	}
	releases, last := map[ident.CID][]ident.CID{}, map[ident.CID]time.Time{}
	for id, c := range r.Certs {
		request := c.Content.Request
		if !c.Forgets() || !deleting[request] {
			continue
		}
		releases[request] = append(releases[request], id)
		if c.Certified.After(last[request]) {
			last[request] = c.Certified
		}
	}
	var all []ident.CID
	for _, asked := range releases {
		all = append(all, asked...)
	}
	until, known := UndoneUntil(ctx, members, all)
	now, finished := members.Now(), r.FinishedAt()
	var out []Deletion
	for request := range deleting {
		if at, ok := finished[request]; ok {
			out = append(out, Deletion{Request: request, At: slices.MaxFunc([]time.Time{at, last[request]}, time.Time.Compare)})
			continue
		}
		d, possible := Deletion{Request: request, At: last[request], Unknown: !known}, true
		for i, id := range releases[request] {
			if at := until[id].Quorum; i == 0 || at.Before(d.Until) {
				d.Until = at
			}
			end, told := until[id]
			possible = possible && (!told || now.Before(end.Possible) || now.Before(end.Next))
		}
		d.Unknown = d.Unknown && possible // even a few members can leave no quorum for an undo
		if possible && !now.Before(d.Until) {
			d.Until, d.Unknown = time.Time{}, true
		}
		out = append(out, d)
	}
	end := func(d Deletion) time.Time {
		if d.Unknown {
			return now
		}
		return d.Until
	}
	slices.SortFunc(out, func(a, b Deletion) int {
		return cmp.Or(end(b).Compare(end(a)), b.At.Compare(a.At), a.Request.Compare(b.Request))
	})
	return out
}

// UndoEnd is until when members say that they take a release back.
type UndoEnd struct {
	Quorum   time.Time // so long a quorum does; a liar in it can name an earlier time
	Vouched  time.Time // so long f+1 do, of whom one is honest
	Possible time.Time // so long a quorum may: see undoEnd
	Next     time.Time // zero unless strangers are members: see nextEnd
}

// UndoneUntil returns, for each release, until when it can be taken back. Known is false if no quorum
// answers; what fewer members say is returned all the same.
func UndoneUntil(ctx context.Context, c poll.Council, releases []ident.CID) (out map[ident.CID]UndoEnd, known bool) {
	out, known = map[ident.CID]UndoEnd{}, true
	for asked := range slices.Chunk(releases, ledger.MaxStates) {
		said := c.ReleaseStates(ctx, asked)
		if len(said) < c.Alarming() {
			return out, false
		}
		known = known && len(said) >= c.Quorum()
		for i, id := range asked {
			out[id] = undoEnd(c, said, i)
		}
	}
	return out, known
}

// undoEnd concludes from the i-th release of each answer. Besides those who name a time, a quorum may have
// the silent members, those that agreed to an interrupted undo, and those that have yet to get the certificate:
// their trash period has not begun, whatever the others say.
func undoEnd(c poll.Council, said []ledger.Standing, i int) UndoEnd {
	var ends []int64
	for _, st := range said {
		ends = append(ends, st.States[i].Until)
	}
	slices.Sort(ends)
	possible := slices.Repeat([]int64{ledger.Never}, len(c.InForce.Members))
	for j, st := range said {
		if one := st.States[i]; one.State == ledger.ReleaseCertified {
			possible[j] = one.Until
		}
	}
	slices.Sort(possible)
	return UndoEnd{namedBy(ends, c.Quorum()), namedBy(ends, c.InForce.Faults()+1), namedBy(possible, c.Quorum()), nextEnd(c, said, i)}
}

// nextEnd returns the earliest time still to come that a member names, unless an honest member is past its own.
// With strangers and liars, one honest member's time decides when holders erase, and it may be any of them.
//
// SPEC: If l > f, a release's deadline is at most the next `until` that a member names, unless more than l are past theirs.
func nextEnd(c poll.Council, said []ledger.Standing, i int) time.Time {
	if c.Strangers() == 0 {
		return time.Time{}
	}
	now, past := ledger.Millis(c.Now()), 0
	var ahead []int64
	for _, st := range said {
		switch one := st.States[i]; {
		case one.State != ledger.ReleaseCertified:
		case one.Until <= now:
			past++
		case one.Until < ledger.Never:
			ahead = append(ahead, one.Until)
		}
	}
	if past > c.Liars() || len(ahead) == 0 {
		return time.Time{}
	}
	return ledger.Time(slices.Min(ahead))
}

// namedBy returns the latest time that so many of some sorted ends reach; zero if there is none.
func namedBy(ends []int64, members int) time.Time {
	if at := len(ends) - members; at >= 0 && at < len(ends) && ends[at] > 0 {
		return ledger.Time(ends[at])
	}
	return time.Time{}
}
