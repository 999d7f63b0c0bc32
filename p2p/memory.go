package p2p

import (
	"maps"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
)

// memory holds what a node publishes again and again, and the number of its record.
type memory struct {
	mu       sync.Mutex
	seq      int64
	first    int64                   // number of this run
	own      []int64                 // the newest of this run
	other    int64                   // of a record that another process has signed; see copies.go
	provided map[ident.CID]time.Time // when it was last given
	hints    map[string]storedHint
}

// repeatFor is how long something about a vault is published after it was last given. A member gives it
// twice a day, so this ends only what it has dropped.
const repeatFor = 7 * 24 * time.Hour

type storedHint struct {
	key   string
	value []byte
	given time.Time
}

func newMemory() *memory {
	return &memory{provided: make(map[ident.CID]time.Time), hints: make(map[string]storedHint)}
}

// nextSeq returns a number above all before it, also those of an earlier run, as
// long as clocks go forward.
func (m *memory) nextSeq(now time.Time) int64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.seq = max(m.seq+1, now.UnixMilli())
	if m.first == 0 {
		m.first = m.seq
	}
	m.own = append(m.own, m.seq)
	m.own = m.own[max(0, len(m.own)-ownKept):]
	return m.seq
}

func (m *memory) provide(key ident.CID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.provided[key] = time.Now()
}

func (m *memory) hint(key string, value []byte) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.hints[key] = storedHint{key, value, time.Now()}
}

// all returns what is still to be published, and forgets the rest.
func (m *memory) all(now time.Time) ([]ident.CID, []storedHint) {
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.provided, func(_ ident.CID, given time.Time) bool { return now.Sub(given) > repeatFor })
	maps.DeleteFunc(m.hints, func(_ string, h storedHint) bool { return now.Sub(h.given) > repeatFor })
	return slices.SortedFunc(maps.Keys(m.provided), ident.CID.Compare), slices.Collect(maps.Values(m.hints))
}
