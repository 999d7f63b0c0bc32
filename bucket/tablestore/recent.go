package tablestore

import lru "github.com/hashicorp/golang-lru/v2"

// recent is a cache that drops the least recently used entry.
//
// It is an interface because every importer compiles the methods of each generic type that it can reach, even
// through private fields. See "Build time" in docs/contributing/checklists.md.
type recent[K comparable, V any] interface {
	Add(K, V) (evicted bool)
	Get(K) (V, bool)
	Contains(K) bool
	RemoveOldest() (K, V, bool)
	Purge()
}

// newRecent returns a cache that is safe for concurrent use. The size must be positive.
//
//go:noinline
func newRecent[K comparable, V any](size int) recent[K, V] {
	cache, _ := lru.New[K, V](size) // only a size below 1 is refused
	return cache
}
