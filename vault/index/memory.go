package index

import (
	"slices"
	"strings"
	"sync"
)

// memory keeps tables in a map, for tests and for a visit that shall leave no
// trace.
type memory struct {
	mu     sync.RWMutex
	values map[string][]byte
	closed bool
	tagger *tagger
}

func newMemory() *memory { return &memory{values: map[string][]byte{}, tagger: newTagger([32]byte{})} }

func (m *memory) view(f func(tx)) error {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if m.closed {
		return ErrClosed
	}
	f(&memoryTx{tagger: m.tagger, base: m.values})
	return nil
}

func (m *memory) update(f func(tx) error) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed {
		return ErrClosed
	}
	t := &memoryTx{tagger: m.tagger, base: m.values, written: map[string][]byte{}}
	if err := f(t); err != nil {
		return err
	}
	for k, v := range t.written {
		if v == nil {
			delete(m.values, k)
		} else {
			m.values[k] = v
		}
	}
	return nil
}

func (m *memory) close() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.closed = true
	return nil
}

type memoryTx struct {
	tagger        *tagger
	base, written map[string][]byte
}

func (t *memoryTx) tags() *tagger { return t.tagger }

func (*memoryTx) settled() *settled { return &settled{} }

func (t *memoryTx) get(table, key string) []byte {
	k := table + "/" + key
	if v, ok := t.written[k]; ok {
		return v
	}
	return t.base[k]
}

func (t *memoryTx) getFixed(table, key string, _ *extent) []byte { return t.get(table, key) }

func (t *memoryTx) put(table, key string, value []byte) error {
	t.written[table+"/"+key] = value
	return nil
}

func (t *memoryTx) each(table, from string, f func(key string, value []byte) bool) {
	var keys []string
	for _, values := range []map[string][]byte{t.base, t.written} {
		for k := range values {
			if strings.HasPrefix(k, table+"/") && k[len(table)+1:] >= from {
				keys = append(keys, k)
			}
		}
	}
	slices.Sort(keys)
	for _, k := range slices.Compact(keys) {
		key := k[len(table)+1:]
		if p := t.get(table, key); p != nil && !f(key, p) {
			return
		}
	}
}

func (t *memoryTx) drop(table string) error {
	for k := range t.base {
		if strings.HasPrefix(k, table+"/") {
			t.written[k] = nil
		}
	}
	for k := range t.written {
		if strings.HasPrefix(k, table+"/") {
			t.written[k] = nil
		}
	}
	return nil
}
