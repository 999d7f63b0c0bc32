package snapshot

import (
	"math"
	"sync"

	"github.com/hashicorp/golang-lru/v2/simplelru"
)

// Memo is a map that drops what was not used lately, to stay within its room. It is safe for concurrent use.
//
// Values that spare much work have half of the room to themselves. Otherwise the small folders of a tree that does not
// fit would push out the large ones above them, and each snapshot would be walked whole.
type Memo[K comparable, V any] struct {
	Room int // bytes

	mu          sync.Mutex
	cheap, dear memoTier[K, V]
	hasDropped  bool
}

const (
	dearFrom = 1024 // nodes that a value spares
	memoBulk = 160  // what an entry takes besides its value
)

type memoTier[K comparable, V any] struct {
	entries *simplelru.LRU[K, weighed[V]]
	bulk    int
}

type weighed[V any] struct {
	value V
	bulk  int
}

// Get returns a value if it is still there.
func (m *Memo[K, V]) Get(k K) (v V, ok bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.cheap.entries == nil {
		return v, false
	}
	w, ok := m.cheap.entries.Get(k)
	if !ok {
		w, ok = m.dear.entries.Get(k)
	}
	return w.value, ok
}

// Put remembers a value that takes about bulk bytes, and spares as much work as reading so many nodes.
func (m *Memo[K, V]) Put(k K, v V, bulk int, spares int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.cheap.entries == nil {
		m.cheap.begin()
		m.dear.begin()
	}
	to, other := &m.cheap, &m.dear
	if spares >= dearFrom {
		to, other = other, to
	}
	other.entries.Remove(k)
	to.entries.Remove(k)
	to.entries.Add(k, weighed[V]{v, bulk + memoBulk})
	to.bulk += bulk + memoBulk
	m.trim()
}

// trim drops the oldest entries of the tier that takes more.
func (m *Memo[K, V]) trim() {
	for m.cheap.bulk+m.dear.bulk > m.Room {
		larger := &m.cheap
		if m.dear.bulk > m.cheap.bulk {
			larger = &m.dear
		}
		if larger.entries.Len() <= 1 { // the newest stays in any room
			return
		}
		larger.entries.RemoveOldest()
		m.hasDropped = true
	}
}

// Len returns the number of values.
func (m *Memo[K, V]) Len() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.cheap.entries == nil {
		return 0
	}
	return m.cheap.entries.Len() + m.dear.entries.Len()
}

// isComplete reports whether all that was put is still there.
func (m *Memo[K, V]) isComplete() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return !m.hasDropped
}

func (t *memoTier[K, V]) begin() {
	t.entries, _ = simplelru.NewLRU(math.MaxInt, func(_ K, w weighed[V]) { t.bulk -= w.bulk }) // only a size below 1 fails
}
