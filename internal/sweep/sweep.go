package sweep

import (
	"errors"
	"iter"
	"maps"
	"math"
)

// narrowest bounds the number of passes: none leaves out keys that lie closer together.
const narrowest = math.MaxUint64 >> 10

// ErrCrowded says that there are some 1,000 times as many keys as fit, or that their places are not random.
var ErrCrowded = errors.New("too many to count")

// Map holds the keys of one range of places. When it is full, it gives up the end of the range, which a
// later pass covers. So each key belongs to exactly one pass, and results are valid only at the end of a pass.
type Map[K comparable, V any] struct {
	entries     map[K]V
	place       func(K) uint64
	limit       int
	first, last uint64
}

// New returns a Map of at most limit keys, for its first pass. Place must spread the keys evenly.
func New[K comparable, V any](limit int, place func(K) uint64) *Map[K, V] {
	return &Map[K, V]{entries: map[K]V{}, place: place, limit: limit, last: math.MaxUint64}
}

// Covers reports whether a key belongs to this pass so far.
func (m *Map[K, V]) Covers(key K) bool {
	at := m.place(key)
	return m.first <= at && at <= m.last
}

// Get returns what Put has stored, while the pass covers the key.
func (m *Map[K, V]) Get(key K) (V, bool) {
	value, ok := m.entries[key]
	return value, ok
}

// Put ignores a key of another pass. With ErrCrowded the key is in none.
func (m *Map[K, V]) Put(key K, value V) error {
	_, known := m.entries[key]
	for !known && len(m.entries) >= m.limit && m.Covers(key) {
		if m.last-m.first <= narrowest {
			return ErrCrowded
		}
		m.last -= (m.last - m.first) / 4
		maps.DeleteFunc(m.entries, func(k K, _ V) bool { return !m.Covers(k) })
	}
	if m.Covers(key) {
		m.entries[key] = value
	}
	return nil
}

// Len returns the number of keys in this pass.
func (m *Map[K, V]) Len() int { return len(m.entries) }

// All returns the entries of this pass in any order.
func (m *Map[K, V]) All() iter.Seq2[K, V] { return maps.All(m.entries) }

// Passes counts from 0. For each number the caller has to offer the same keys again.
func (m *Map[K, V]) Passes() iter.Seq[int] {
	return func(yield func(int) bool) {
		for pass := 0; yield(pass) && m.last < math.MaxUint64; pass++ {
			m.first, m.last = m.last+1, math.MaxUint64
			clear(m.entries)
		}
	}
}
