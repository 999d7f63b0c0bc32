package offline

import (
	"cmp"
	"context"
	"slices"
	"sort"
	"sync"

	"holdfast/ledger"
	"holdfast/vault/catalog"
)

// This file holds the order in which a Seeker looks into commits.

// commitsOf returns the entries whose index parts may list the chunks of a snapshot, oldest first.
func (v *Vault) commitsOf(snap catalog.Snapshot) (all []*entry) {
	own := v.entries[snap.Link.CID]
	if own == nil || own.info == nil {
		return nil
	}
	set, isKnown := v.referenceSet(own, 0)
	for _, e := range v.entries {
		isEarlier := e.Lane == own.Lane && e.Height < own.Height && e.void == own.void
		isReferred := !isKnown || set.Contains(e.Lane, e.metaNumber)
		if isEarlier && isReferred && e.info != nil {
			all = append(all, e)
		}
	}
	slices.SortFunc(all, func(a, b *entry) int { return cmp.Compare(a.Height, b.Height) })
	return append(all, own)
}

func (v *Vault) referenceSet(e *entry, depth int) (_ ledger.Set, isKnown bool) {
	if e == nil || depth > ledger.MaxDeltas {
		return ledger.Set{}, false
	}
	refs, err := ledger.ParseRefSet(e.refs)
	if err != nil {
		return ledger.Set{}, false
	}
	var base ledger.Set
	if !refs.IsFull() {
		base, _ = v.referenceSet(v.entries[refs.Base], depth+1) // Resolve refuses an unknown one
	}
	set, err := refs.Resolve(e.Lane, e.CID(), base)
	return set, err == nil
}

// searchOrder returns all commits, the likeliest first. A chunk is seldom newer than its folder, which is in the commit
// of parent, or else in the last one. Nor is it often older than the first backup after one of its changes.
// So the search goes forward from those backups, and backward from the folder's, in turns.
func searchOrder(commits []*entry, parent *entry, changes []int64) (order []*entry) {
	if len(commits) == 0 {
		return nil
	}
	top := slices.Index(commits, parent)
	if top < 0 {
		top = len(commits) - 1
	}
	var fronts []int
	for _, second := range changes {
		fronts = append(fronts, sort.Search(top, func(i int) bool { return commits[i].info.End[0] >= second }))
	}
	slices.Sort(fronts)
	slices.Reverse(fronts) // the first backup is the largest, and its scan ends early once the rest is found
	seen := make([]bool, len(commits))
	take := func(i int) bool {
		isNew := i <= top && !seen[i]
		if isNew {
			seen[i], order = true, append(order, commits[i])
		}
		return isNew
	}
	for back := top; back >= 0; back-- {
		fronts = slices.DeleteFunc(fronts, func(i int) bool { return !take(i) })
		for k := range fronts {
			fronts[k]++
		}
		take(back)
	}
	return append(order, commits[top+1:]...)
}

// mostAtOnce is how many commits are looked into at once.
const mostAtOnce = 16

// search looks into one commit after another until it is done. A long search takes several at once, which reads at most
// an eighth more.
func search(ctx context.Context, order []*entry, isDone func() bool, look func(*entry)) {
	for looked := 0; looked < len(order) && ctx.Err() == nil && !isDone(); {
		var group sync.WaitGroup
		for range min(1+looked/8, mostAtOnce, len(order)-looked) {
			e := order[looked]
			group.Go(func() { look(e) })
			looked++
		}
		group.Wait()
	}
}
