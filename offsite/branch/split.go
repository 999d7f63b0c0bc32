package branch

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// This file holds the rule of which entries form a branch.

// Entry is a certified entry.
type Entry struct {
	ledger.Entry
	Time time.Time // of its certificate
}

func byTime(a, b *Entry) int {
	return cmp.Or(a.Time.Compare(b.Time), cmp.Compare(a.Height, b.Height), a.CID().Compare(b.CID()))
}

// Branch is one history of a vault: a chain of charters, and a line of entries in each lane.
type Branch struct {
	Chain ledger.Chain
	// Own are its entries that no branch before it in a Fork has, oldest first.
	Own []*Entry
	// Open says that it is not the main branch, and that the owner has not changed the charter since it ended.
	Open bool

	tops map[ident.PublicKey]*Entry // of the lanes that have an entry under its newest charter
}

// Newest returns the last of its own entries, whose ID names it. It is zero for a branch without any.
func (b Branch) Newest() Entry {
	if len(b.Own) == 0 {
		return Entry{}
	}
	return *b.Own[len(b.Own)-1]
}

// lane has a lane's entries, the highest first, and those of one height newest first.
type lane []*Entry

// splitter hands out each entry to the first branch that has it.
type splitter struct {
	Fork
	under map[ident.CID]map[ident.PublicKey]lane // by charter
}

// Split returns the branches of some entries, with the main one chosen. An entry that is absent splits nothing.
//
// SPEC: The main branch has the owner's latest charter, and in each lane the line that was certified last under it.
func Split(charters *Charters, entries []Entry) Fork {
	s := splitter{under: map[ident.CID]map[ident.PublicKey]lane{}}
	s.lanes, s.byID, s.owners = map[ident.PublicKey]lane{}, map[ident.CID]*Entry{}, map[ident.CID]int{}
	for _, e := range entries {
		if charters.Of(e.Charter).Allows(e.Entry) == nil {
			s.byID[e.CID()] = &e
		}
	}
	s.inTime = slices.SortedFunc(maps.Values(s.byID), byTime)
	highestFirst := func(a, b *Entry) int { return cmp.Or(cmp.Compare(b.Height, a.Height), byTime(b, a)) }
	for _, e := range slices.SortedFunc(maps.Values(s.byID), highestFirst) {
		s.lanes[e.Lane] = append(s.lanes[e.Lane], e)
		if s.under[e.Charter] == nil {
			s.under[e.Charter] = map[ident.PublicKey]lane{}
		}
		if !charters.IsSuccession(e.CID()) { // that one is the start of the next charter
			s.under[e.Charter][e.Lane] = append(s.under[e.Charter][e.Lane], e)
		}
	}
	reigns := charters.inOrder()
	for _, r := range reigns {
		s.addBranchesOf(r)
	}
	for i := 1; i < len(s.All); i++ {
		b, latest := &s.All[i], reigns[0]
		b.Open = b.Chain.Current().CID() == latest.chain.Current().CID() || b.Newest().Time.After(latest.since)
	}
	return s.Take(0)
}

// addBranchesOf adds those that end under a charter. The first has the newest line of each lane, the second the next, and so on.
func (s *splitter) addBranchesOf(r reign) {
	lanes, tips, count := s.under[r.chain.Current().CID()], map[ident.PublicKey][]*Entry{}, 0
	if !r.succeeded {
		count = 1
	}
	for key, entries := range lanes {
		tips[key] = s.tipsOf(r.chain, entries)
		count = max(count, len(tips[key]))
	}
	for i := range count {
		b := Branch{Chain: r.chain, tops: map[ident.PublicKey]*Entry{}}
		for key, entries := range lanes {
			b.tops[key] = entries[0]
			if n := len(tips[key]); n > 0 {
				b.tops[key] = tips[key][min(i, n-1)]
			}
		}
		s.add(b)
	}
}

// tipsOf returns the entries that no other follows and that no branch has yet, newest first.
func (s *splitter) tipsOf(chain ledger.Chain, entries lane) (tips []*Entry) {
	reached := map[*Entry]bool{}
	isNew := func(e *Entry) bool {
		_, owned := s.owners[e.CID()]
		return !owned && !reached[e]
	}
	for _, tip := range entries {
		if !isNew(tip) {
			continue
		}
		tips = append(tips, tip)
		for e := range s.line(chain, tip.Lane, tip) {
			if !isNew(e) {
				break
			}
			reached[e] = true
		}
	}
	slices.SortFunc(tips, func(a, b *Entry) int { return byTime(b, a) })
	return tips
}

func (s *splitter) add(b Branch) {
	for key := range s.lanes {
		for e := range s.line(b.Chain, key, b.tops[key]) {
			if _, owned := s.owners[e.CID()]; owned {
				break
			}
			s.owners[e.CID()] = len(s.All)
			b.Own = append(b.Own, e)
		}
	}
	slices.SortFunc(b.Own, byTime)
	if len(b.Own) > 0 || len(s.All) == 0 {
		s.All = append(s.All, b)
	}
}

// line yields a lane's entries from a top down. Without a top, it begins at the start of the chain's newest charter.
func (f Fork) line(chain ledger.Chain, key ident.PublicKey, top *Entry) iter.Seq[*Entry] {
	return func(yield func(*Entry) bool) {
		e := top
		if e == nil {
			start := chain.Start(chain.Current().CID(), key)
			e = f.atOrBelow(chain, key, start.Entry, start.Height)
		}
		for e != nil && yield(e) {
			e = f.atOrBelow(chain, key, e.Prev, e.Height-1)
		}
	}
}

// atOrBelow returns the entry that a line names at a height. If that is absent, the line goes on with the next lower one.
func (f Fork) atOrBelow(chain ledger.Chain, key ident.PublicKey, named ident.CID, height int64) *Entry {
	if e := f.byID[named]; e != nil && e.Lane == key && e.Height == height {
		return e
	}
	below, _ := slices.BinarySearchFunc(f.lanes[key], height-1, func(e *Entry, h int64) int { return cmp.Compare(h, e.Height) })
	for _, e := range f.lanes[key][below:] {
		if chain.Allows(e.Entry) == nil {
			return e
		}
	}
	return nil
}
