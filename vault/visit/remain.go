package visit

import (
	"cmp"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/replica/history"
)

// This file holds the rule of what a request deletes and what would remain. It is pure.

// look is what the members have shown.
type look struct {
	*stock
	devices *deviceBook
	cases   []requests.Case
	deleted func(entry ident.CID) bool
	doubt   error
}

// sorting is what one request does to one source. The lists have the newest first, by the order of the
// lane, which no clock can change.
type sorting struct {
	lane           ident.PublicKey
	source         [16]byte
	going, staying []*item
	requested      int
}

type fate int

const (
	stays fate = iota
	requested
	gone
	goes
)

// fates returns what happens to the snapshots that requests name.
func (l look) fates(r ledger.Request) map[ident.CID]fate {
	out := map[ident.CID]fate{}
	mark := func(targets []ident.CID, f fate) {
		for _, t := range targets {
			out[t] = max(out[t], f)
		}
	}
	for _, k := range l.cases {
		switch {
		case k.State == ledger.StateCertified || len(k.Deleting()) > 0:
			mark(k.Request.Targets, gone)
		case k.State.Open():
			mark(k.Request.Targets, requested)
		}
	}
	mark(r.Targets, goes)
	return out
}

// sort returns the sources of one machine after another.
func (l look) sort(r ledger.Request) (out []sorting) {
	fates := l.fates(r)
	for _, lane := range l.lanes {
		place := map[[16]byte]int{}
		for _, it := range lane {
			f := fates[it.CID]
			if it.IsTagRecord() || f == gone || f != goes && l.deleted(it.CID) {
				continue
			}
			source := shownSource(it.Entry.Source, f)
			i, ok := place[source]
			if !ok {
				i, place[source] = len(out), len(out)
				out = append(out, sorting{lane: it.Entry.Lane, source: source})
			}
			switch s := &out[i]; f {
			case goes:
				s.going = append(s.going, it)
			case requested:
				s.requested++
			default:
				s.staying = append(s.staying, it)
			}
		}
	}
	return out
}

// shownSource joins a machine's objects, which have a source each, into two: those that go, and the others. No object
// is a substitute for another.
func shownSource(source [16]byte, f fate) [16]byte {
	switch {
	case !history.IsObjectSource(source):
		return source
	case f == goes:
		return [16]byte([]byte("objects that go."))
	}
	return [16]byte([]byte("objects to stay."))
}

func newest(items []*item) []*item { return items[:min(len(items), Listed)] }

// bodiesWanted orders snapshots by how much their bodies matter: first what would stay of the sources that lose some.
func bodiesWanted(all []sorting) []*item {
	var first, second, rest []*item
	for _, s := range all {
		if len(s.going) > 0 {
			first = append(first, newest(s.staying)...)
			second = append(second, newest(s.going)...)
		}
		rest = append(rest, newest(s.staying)...)
	}
	for _, s := range all {
		rest = append(append(rest, s.staying[:min(len(s.staying), someBodies)]...), s.going[:min(len(s.going), someBodies)]...)
	}
	return slices.Concat(first, second, rest)
}

// datesWanted returns the snapshots whose dates are shown, those that go first.
func datesWanted(all []sorting) []*item {
	var going, staying []*item
	shown := func(items []*item) []*item { return slices.Concat(items[max(0, len(items)-1):], newest(items)) }
	for _, s := range all {
		going, staying = append(going, shown(s.going)...), append(staying, shown(s.remaining())...)
	}
	return append(going, staying...)
}

// remaining returns what stays and is not known to be partial.
func (s sorting) remaining() []*item {
	return slices.DeleteFunc(slices.Clone(s.staying), func(it *item) bool { return it.partial })
}

// facts counts backups and commits apart. An entry's source is signed and certified, so no thief can pass a backup off
// as a commit, and a target that no member shows counts as a backup.
func (l look) facts(r ledger.Request, sources []sorting) Facts {
	f := Facts{Doubt: l.doubt}
	for _, s := range sources {
		if n := len(f.Machines); n == 0 || f.Machines[n-1].Key != s.lane {
			f.Machines = append(f.Machines, Machine{Key: s.lane, Name: l.devices.names[s.lane], Revoked: l.devices.revoked[s.lane]})
		}
		m, source := &f.Machines[len(f.Machines)-1], Source{l.judged(s.group()), s.source}
		m.Sources = append(m.Sources, source)
		m.All, f.All = l.judged(m.All.plus(source.Group)), f.All.plus(source.Group)
		if source.IsBuckets() {
			f.Buckets, m.NewestCommit = f.Buckets.plus(source.Group), s.takesNewest()
		} else {
			m.Group, f.Group = m.plus(source.Group), f.plus(source.Group)
		}
		m.Group = l.judged(m.Group)
	}
	slices.SortStableFunc(f.Machines, func(a, b Machine) int { return cmp.Compare(a.Name, b.Name) })
	for _, t := range r.Targets {
		if it := l.items[t]; it == nil {
			f.Unseen++
		} else if it.IsTagRecord() {
			f.TagsGoing++
		}
	}
	if f.Unseen > 0 {
		f.Going.Added, f.All.Going.Added = Unknown, Unknown
	}
	f.Group, f.All = l.judged(f.withGoing(f.Unseen)), l.judged(f.All.withGoing(f.Unseen+f.TagsGoing))
	f.Buckets = l.judged(f.Buckets)
	f.Outcome = f.outcome()
	f.All.Outcome = f.Outcome
	return f
}

// outcome judges the whole vault. A commit of the buckets is no substitute for a backup, nor for a newer commit.
func (f Facts) outcome() Outcome {
	switch {
	case f.Outcome == SomeRemain || f.Going.Count > 0:
		return f.Outcome
	case f.All.Outcome == SomeRemain && slices.ContainsFunc(f.Machines, func(m Machine) bool { return m.NewestCommit }):
		return NoneKnown
	}
	return f.All.Outcome
}

// withGoing adds targets of which nothing but their number is told.
func (g Group) withGoing(n int) Group {
	g.Going.Count += n
	g.Total += n
	return g
}

// takesNewest reports whether a complete entry goes, and no newer one stays.
func (s sorting) takesNewest() bool {
	i, remaining := slices.IndexFunc(s.going, func(it *item) bool { return !it.partial }), s.remaining()
	return i >= 0 && (len(remaining) == 0 || remaining[0].Entry.Height < s.going[i].Entry.Height)
}

// judged sets the outcome.
func (l look) judged(g Group) Group {
	switch {
	case g.Remaining.Count > g.Unverified && l.doubt == nil:
		g.Outcome = SomeRemain
	case g.Remaining.Count == 0 && l.whole:
		g.Outcome = NoneRemain
	default:
		g.Outcome = NoneKnown
	}
	return g
}

func (s sorting) group() Group {
	remaining := s.remaining()
	g := Group{
		Total: len(s.going) + len(s.staying) + s.requested, Going: tallyOf(s.going), Remaining: tallyOf(remaining),
		Partial: len(s.staying) - len(remaining), Requested: s.requested,
	}
	for _, it := range remaining {
		if !it.read || it.unsettled {
			g.Unverified++
		}
	}
	return g
}

func (g Group) plus(h Group) Group {
	return Group{
		Total: g.Total + h.Total, Going: g.Going.plus(h.Going), Remaining: g.Remaining.plus(h.Remaining),
		Unverified: g.Unverified + h.Unverified, Partial: g.Partial + h.Partial, Requested: g.Requested + h.Requested,
	}
}

// tallyOf describes snapshots of one lane, given the newest first.
func tallyOf(items []*item) Tally {
	if len(items) == 0 {
		return Tally{}
	}
	t := Tally{Count: len(items), First: items[len(items)-1].date(), Last: items[0].date()}
	for _, it := range items {
		t.Added = addSizes(t.Added, it.added())
	}
	for _, it := range newest(items) {
		t.Newest = append(t.Newest, Snapshot{ID: it.CID, Machine: it.Entry.Lane, Date: it.date(), Size: it.size, Added: it.added()})
	}
	return t
}

// plus joins two tallies. If one end is only claimed, so is the end of both: the true date may lie beyond it.
func (t Tally) plus(u Tally) Tally {
	if t.Count == 0 {
		return u
	}
	if u.Count == 0 {
		return t
	}
	byTime := func(a, b Date) int { return a.Time.Compare(b.Time) }
	out := Tally{
		Count: t.Count + u.Count, Added: addSizes(t.Added, u.Added), Newest: slices.Concat(t.Newest, u.Newest),
		First: slices.MinFunc([]Date{t.First, u.First}, byTime), Last: slices.MaxFunc([]Date{t.Last, u.Last}, byTime),
	}
	out.First.Claimed, out.Last.Claimed = t.First.Claimed || u.First.Claimed, t.Last.Claimed || u.Last.Claimed
	slices.SortStableFunc(out.Newest, func(a, b Snapshot) int { return byTime(b.Date, a.Date) })
	out.Newest = out.Newest[:min(len(out.Newest), Listed)]
	return out
}

func addSizes(a, b int64) int64 {
	if a == Unknown || b == Unknown {
		return Unknown
	}
	return a + b
}

func (it *item) date() Date {
	if it.Time.IsZero() {
		return Date{Time: ledger.Time(it.Entry.Clock), Claimed: true}
	}
	return Date{Time: it.Time}
}

func (it *item) added() (size int64) {
	if !it.read {
		return Unknown
	}
	for _, n := range it.segments {
		size += n
	}
	return size
}
