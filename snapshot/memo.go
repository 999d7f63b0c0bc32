package snapshot

import (
	"container/list"
	"sync"
)

// Memo is a map that drops what was not used lately, to stay within its room. It is safe for concurrent use.
//
// Values that spare much work have half of the room to themselves. Otherwise the small folders of a tree that does not
// fit would push out the large ones above them, and each snapshot would be walked whole.
//
// It has its own lists, because each importer would compile fifty methods of a generic cache for every K and V.
type Memo[K comparable, V any] struct {
	Room int // bytes

	mu          sync.Mutex
	entries     map[K]*list.Element // of a *memoEntry[K, V], in its tier
	cheap, dear memoTier
	hasDropped  bool
}

const (
	dearFrom = 1024 // nodes that a value spares
	memoBulk = 160  // what an entry takes besides its value
)

type memoTier struct {
	order list.List // the entry that was used last is in front
	bulk  int
}

type memoEntry[K comparable, V any] struct {
	key   K
	value V
	bulk  int
	tier  *memoTier
}

// Get returns a value if it is still there.
func (m *Memo[K, V]) Get(k K) (v V, ok bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	at, ok := m.entries[k]
	if !ok {
		return v, false
	}
	e := at.Value.(*memoEntry[K, V])
	e.tier.order.MoveToFront(at)
	return e.value, true
}

// Put remembers a value that takes about bulk bytes, and spares as much work as reading so many nodes.
func (m *Memo[K, V]) Put(k K, v V, bulk int, spares int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.entries == nil {
		m.entries = map[K]*list.Element{}
	}
	if earlier, ok := m.entries[k]; ok {
		m.remove(earlier)
	}
	e := &memoEntry[K, V]{key: k, value: v, bulk: bulk + memoBulk, tier: &m.cheap}
	if spares >= dearFrom {
		e.tier = &m.dear
	}
	m.entries[k] = e.tier.order.PushFront(e)
	e.tier.bulk += e.bulk
	m.trim()
}

func (m *Memo[K, V]) remove(at *list.Element) {
	e := at.Value.(*memoEntry[K, V])
	e.tier.order.Remove(at)
	e.tier.bulk -= e.bulk
	delete(m.entries, e.key)
}

// trim drops the oldest entries of the tier that takes more.
func (m *Memo[K, V]) trim() {
	for m.cheap.bulk+m.dear.bulk > m.Room {
		larger := &m.cheap
		if m.dear.bulk > m.cheap.bulk {
			larger = &m.dear
		}
		if larger.order.Len() <= 1 { // the newest stays in any room
			return
		}
		m.remove(larger.order.Back())
		m.hasDropped = true
	}
}

// Len returns the number of values.
func (m *Memo[K, V]) Len() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.entries)
}

// isComplete reports whether all that was put is still there.
func (m *Memo[K, V]) isComplete() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return !m.hasDropped
}
