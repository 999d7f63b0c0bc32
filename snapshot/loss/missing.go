package loss

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"slices"
)

// This file holds the rule by which a loss ends without an answer. It compares whole states, since a sample could
// overlook the few items that are still gone.

const (
	mostCompared = 1 << 21 // items of one state; a larger place's loss waits for a person
	fewEdits     = manyItems / 2
)

// Listing shows all items of one state.
type Listing func(see func(Item)) error

// Missing holds the items of one loss, and which of them a later state has again. It is for one goroutine.
type Missing struct {
	items []missingItem // in the order of their names' hashes
	// copies has how often the state before had each content, and found how often the later one has. Both are nil in a bucket.
	copies, found map[uint64]int
}

type missingItem struct {
	name, content uint64
	size          int64
	then          uint64 // the content that the loss has left, if it is overwritten
	fate          fate
	stayed        bool // the loss has not touched it
	isEdit        bool // a third content will do too, since its name is written all the time
	isBack        bool
}

func nameHash(name string) uint64 {
	sum := sha256.Sum256([]byte(name))
	return binary.BigEndian.Uint64(sum[:])
}

// FindMissing compares the states before and after a loss. Where the second does not show the loss, as when it has
// expired, all items of the first count. Where the first does not show it either, the items are never back.
// A Strict policy takes no overwritten item for an ordinary edit.
func FindMissing(c Change, p Policy, before, after Listing) (*Missing, error) {
	m, listed := &Missing{}, Tally{}
	err := before(func(it Item) {
		if p.isRefilled(it.Name) {
			return
		}
		listed.Items++
		listed.Bytes += it.Size
		if listed.Items <= mostCompared {
			m.items = append(m.items, missingItem{name: nameHash(it.Name), content: it.Content, size: it.Size})
		}
	})
	if err != nil || listed.Items > mostCompared || listed.Items < int64(c.leastGone()) {
		return &Missing{}, err
	}
	if !p.Live {
		m.copies, m.found = map[uint64]int{}, map[uint64]int{}
		for _, it := range m.items {
			m.copies[it.content]++
		}
	}
	slices.SortFunc(m.items, func(a, b missingItem) int { return cmp.Compare(a.name, b.name) })
	newNames := map[uint64]int{} // by their contents
	err = after(func(it Item) {
		if old := m.find(it.Name); old != nil {
			old.compare(it)
		} else if len(newNames) < mostCompared/8 && !p.isRefilled(it.Name) {
			newNames[it.Content]++
		}
	})
	if err != nil || m.count(func(it missingItem) bool { return !it.stayed }) < c.leastGone() {
		return m, nil //nolint:nilerr // all items count then
	}
	m.keepLost(newNames)
	m.allowEdits(p, listed)
	return m, nil
}

// leastGone allows for the error of a sample.
func (c Change) leastGone() int {
	if c.Before.Items > SampleSize {
		return int(max(1, c.Gone/2))
	}
	return int(max(1, c.Gone))
}

func (it *missingItem) compare(later Item) {
	it.stayed, it.then, it.fate = it.is(later), later.Content, overwritten
	if IsCut(it.size, later.Size) {
		it.fate = cut
	}
}

func (it *missingItem) is(other Item) bool {
	return it.content == other.Content && it.size == other.Size
}

func (m *Missing) find(name string) *missingItem {
	i, found := slices.BinarySearchFunc(m.items, nameHash(name), func(it missingItem, name uint64) int { return cmp.Compare(it.name, name) })
	if !found {
		return nil
	}
	return &m.items[i]
}

func (m *Missing) count(test func(missingItem) bool) (n int) {
	for _, it := range m.items {
		if test(it) {
			n++
		}
	}
	return n
}

// keepLost leaves out the items that have stayed, or were renamed.
func (m *Missing) keepLost(newNames map[uint64]int) {
	m.items = slices.Clone(slices.DeleteFunc(m.items, func(it missingItem) bool {
		isRenamed := !it.stayed && it.fate == deleted && it.size > 0 && newNames[it.content] > 0
		if isRenamed {
			newNames[it.content]--
		}
		return it.stayed || isRenamed
	}))
}

// allowEdits keeps ordinary work beside a deletion from holding its alarm open.
//
// SPEC: If few items were overwritten beside the deleted ones, those need only have changed again.
func (m *Missing) allowEdits(p Policy, listed Tally) {
	isOverwritten := func(it missingItem) bool { return it.fate == overwritten }
	edits, lost := m.count(isOverwritten), len(m.items)
	if p.Strict || 2*edits > lost || edits > max(fewEdits, int(suddenShare*float64(lost))) {
		return
	}
	var edited float64 // bytes
	for _, it := range m.items {
		if isOverwritten(it) {
			edited += float64(it.size)
		}
	}
	isAboutDeleting := 2*int64(lost) <= listed.Items && edited <= suddenShare*float64(listed.Bytes)
	if !p.Live && isAboutDeleting { // two backups are a day's work apart
		m.items = slices.DeleteFunc(m.items, isOverwritten)
	}
	for i, it := range m.items {
		m.items[i].isEdit = isOverwritten(it)
	}
}

// Reset begins the listing of a later state.
func (m *Missing) Reset() {
	clear(m.found)
	for i := range m.items {
		m.items[i].isBack = false
	}
}

// See takes in an item of that state.
func (m *Missing) See(it Item) {
	m.SeeContent(it)
	if lost := m.find(it.Name); lost != nil {
		changedAgain := lost.isEdit && it.Content != lost.then
		lost.isBack = lost.is(it) || changedAgain
	}
}

// SeeContent is See for an item of another place, whose name says nothing.
func (m *Missing) SeeContent(it Item) {
	if m.copies[it.Content] > 0 && !IsRefilled(it.Name) {
		m.found[it.Content]++
	}
}

// DependsOn reports whether a change of an item since that state can alter what AreBack says.
func (m *Missing) DependsOn(name string) bool {
	lost := m.find(name)
	if lost == nil {
		return false
	}
	return !lost.isEdit || !lost.isBack
}

// AreBack reports whether that state has them all.
//
// SPEC: A loss ends when all its items have their former names and contents.
// In a backup, a file is also back under another name, once there are as many files with its content as before the loss.
func (m *Missing) AreBack() bool {
	isGone := func(it missingItem) bool {
		isElsewhere := m.copies != nil && m.found[it.content] >= m.copies[it.content]
		return !it.isBack && !isElsewhere
	}
	return len(m.items) > 0 && !slices.ContainsFunc(m.items, isGone)
}

// SettleAgain gives the items that are back the age of the oldest in their place, so that a second loss counts at once.
func (t *Tracker) SettleAgain(back *Missing) {
	t.unpack()
	here, born, written := map[uint64][]*member{}, t.Time, t.Time
	for _, m := range t.in(present) {
		here[m.Content] = append(here[m.Content], m)
		born, written = min(born, m.Born), min(written, m.Written)
	}
	for _, it := range back.items {
		for _, m := range here[it.content] {
			m.Born, m.Written = born, written
		}
		delete(here, it.content)
	}
}
