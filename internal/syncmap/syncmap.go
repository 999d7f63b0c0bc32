// Package syncmap has a sync.Map for the fields of types that other packages use. It stands on the standard library alone.
//
// A sync.Map consists of generic types, and each package that can reach one through a field compiles their hundred methods
// again. See "Build time" in docs/contributing/checklists.md.
package syncmap

import "sync"

// Map is a sync.Map, with the same contracts. The zero value is empty.
type Map struct {
	begun   sync.Once
	entries entries
}

// entries hides the types of sync.Map from importers.
type entries interface {
	Load(key any) (value any, ok bool)
	Store(key, value any)
	LoadOrStore(key, value any) (actual any, loaded bool)
	Swap(key, value any) (previous any, loaded bool)
	Delete(key any)
	Range(yield func(key, value any) bool)
}

// open must not be inlined, since its body would show those types.
//
//go:noinline
func (m *Map) open() entries {
	m.begun.Do(func() { m.entries = new(sync.Map) })
	return m.entries
}

// Load returns the value of a key.
func (m *Map) Load(key any) (value any, ok bool) { return m.open().Load(key) }

// Store sets the value of a key.
func (m *Map) Store(key, value any) { m.open().Store(key, value) }

// LoadOrStore returns the value of a key, and first sets it if there is none.
func (m *Map) LoadOrStore(key, value any) (actual any, loaded bool) {
	return m.open().LoadOrStore(key, value)
}

// Swap sets the value of a key, and returns the earlier one.
func (m *Map) Swap(key, value any) (previous any, loaded bool) { return m.open().Swap(key, value) }

// Delete removes a key.
func (m *Map) Delete(key any) { m.open().Delete(key) }

// Range calls yield for each entry, until that returns false.
func (m *Map) Range(yield func(key, value any) bool) { m.open().Range(yield) }
