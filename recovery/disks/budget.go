package disks

import (
	"sync"
	"time"
)

// Budget bounds the time spent on mending segments that no entry describes. Any disk can invent such
// segments, with damage that takes hours to search. A nil Budget has no bound. It is safe for concurrent use.
type Budget struct {
	Limit time.Duration
	Now   func() time.Time
	Spent func(path string) // called once, with a file of the segment at which the time ran out

	mu     sync.Mutex
	active int
	since  time.Time
	used   time.Duration
	over   bool
}

// Limit puts a shelf under a budget before it is used.
func (sh *Shelf) Limit(b *Budget) *Shelf {
	sh.budget = b
	return sh
}

// count adds searches that begin, or with a negative number end. Time passes while there are any.
func (b *Budget) count(searches int) {
	if b == nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	now := b.Now()
	if b.active > 0 {
		b.used += now.Sub(b.since)
	}
	b.since, b.active = now, b.active+searches
}

// exhausted reports whether the search in a segment's files must end.
func (b *Budget) exhausted(files []Copy) bool {
	if b == nil {
		return false
	}
	b.count(0)
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.over && b.used >= b.Limit {
		b.over = true
		b.Spent(files[0].Path)
	}
	return b.over
}
