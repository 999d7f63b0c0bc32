package snapshot

import "sync"

// Memo is a map that drops what was not used lately, to stay within its room. It is safe for concurrent use.
//
// Values that spare much work have half of the room to themselves. Otherwise the small folders of a tree that does not
// fit would push out the large ones above them, and each snapshot would be walked whole.
//
// Its entries are linked by numbers. With pointers, the garbage collector would follow several for each of them.
type Memo[K comparable, V any] struct {
	Room int // bytes

	mu         sync.Mutex
	numbers    map[K]int32
	blocks     []*[memoBlock]memoEntry[K, V] // entry 0 and entry 1 are the heads of the two tiers
	made       int32                         // entries in blocks
	unused     []int32                       // numbers of entries that were dropped
	bulk       [2]int                        // of each tier
	hasDropped bool
}

const (
	cheapTier = 0
	dearTier  = 1

	dearFrom  = 1024 // nodes that a value spares
	memoBulk  = 160  // what an entry takes besides its value
	memoBlock = 128  // entries that are allocated together
)

// memoEntry is in the ring of its tier. The entry that was used last follows the head, and the oldest precedes it.
type memoEntry[K comparable, V any] struct {
	key        K
	value      V
	bulk       int
	tier       int32
	prev, next int32
}

func (m *Memo[K, V]) at(number int32) *memoEntry[K, V] {
	return &m.blocks[number/memoBlock][number%memoBlock]
}

// Get returns a value if it is still there.
func (m *Memo[K, V]) Get(k K) (v V, ok bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	number, ok := m.numbers[k]
	if !ok {
		return v, false
	}
	m.unlink(number)
	m.linkFirst(number)
	return m.at(number).value, true
}

// Put remembers a value that takes about bulk bytes, and spares as much work as reading so many nodes.
func (m *Memo[K, V]) Put(k K, v V, bulk int, spares int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.numbers == nil {
		m.numbers = map[K]int32{}
		for range m.bulk {
			head := m.take()
			*m.at(head) = memoEntry[K, V]{prev: head, next: head}
		}
	}
	if earlier, ok := m.numbers[k]; ok {
		m.remove(earlier)
	}
	e := memoEntry[K, V]{key: k, value: v, bulk: bulk + memoBulk, tier: cheapTier}
	if spares >= dearFrom {
		e.tier = dearTier
	}
	number := m.take()
	*m.at(number) = e
	m.linkFirst(number)
	m.numbers[k] = number
	m.bulk[e.tier] += e.bulk
	m.trim()
}

// take returns the number of an entry that is not in use.
func (m *Memo[K, V]) take() int32 {
	if last := len(m.unused) - 1; last >= 0 {
		number := m.unused[last]
		m.unused = m.unused[:last]
		return number
	}
	if m.made%memoBlock == 0 {
		m.blocks = append(m.blocks, new([memoBlock]memoEntry[K, V]))
	}
	m.made++
	return m.made - 1
}

func (m *Memo[K, V]) linkFirst(number int32) {
	e := m.at(number)
	head := m.at(e.tier)
	e.prev = e.tier
	e.next = head.next
	m.at(head.next).prev = number
	head.next = number
}

func (m *Memo[K, V]) unlink(number int32) {
	e := m.at(number)
	m.at(e.prev).next = e.next
	m.at(e.next).prev = e.prev
}

func (m *Memo[K, V]) remove(number int32) {
	m.unlink(number)
	e := m.at(number)
	m.bulk[e.tier] -= e.bulk
	delete(m.numbers, e.key)
	*e = memoEntry[K, V]{}
	m.unused = append(m.unused, number)
}

// trim drops the oldest entries of the tier that takes more.
func (m *Memo[K, V]) trim() {
	for m.bulk[cheapTier]+m.bulk[dearTier] > m.Room {
		larger := m.at(cheapTier)
		if m.bulk[dearTier] > m.bulk[cheapTier] {
			larger = m.at(dearTier)
		}
		if larger.prev == larger.next { // the newest stays in any room
			return
		}
		m.remove(larger.prev)
		m.hasDropped = true
	}
}

// Len returns the number of values.
func (m *Memo[K, V]) Len() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.numbers)
}

// isComplete reports whether all that was put is still there.
func (m *Memo[K, V]) isComplete() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return !m.hasDropped
}
