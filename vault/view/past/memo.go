package past

import "sync"

// memo is a map that drops what was not used lately, to stay near a limit in bytes. It is safe for
// concurrent use.
type memo[K comparable, V any] struct {
	mu          sync.Mutex
	limit, size int
	young, old  map[K]weighed[V]
}

type weighed[V any] struct {
	value V
	size  int
}

func (m *memo[K, V]) get(k K) (V, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	w, ok := m.young[k]
	if !ok {
		if w, ok = m.old[k]; ok {
			m.add(k, w)
		}
	}
	return w.value, ok
}

func (m *memo[K, V]) put(k K, v V, size int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.add(k, weighed[V]{v, size})
}

func (m *memo[K, V]) add(k K, w weighed[V]) {
	if m.young == nil || m.size+w.size > m.limit/2 {
		m.old, m.young, m.size = m.young, map[K]weighed[V]{}, 0
	}
	m.young[k] = w
	m.size += w.size
}
