package object

import (
	"sync"

	"holdfast/seal"
	"holdfast/vault/index"
)

// mostLookedUp is more than the small files that a restore announces ahead. So many take about 2 MiB.
const mostLookedUp = 1 << 13

// lookedUp keeps the places of expected data chunks until they are read, which saves a second look at the index.
type lookedUp struct {
	mu     sync.Mutex
	places map[seal.ChunkID][]index.Place
}

// keep leaves out a chunk that has several places, since their order may change.
func (l *lookedUp) keep(id seal.ChunkID, places []index.Place) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.places == nil {
		l.places = map[seal.ChunkID][]index.Place{}
	}
	if len(places) == 1 && len(l.places) < mostLookedUp {
		l.places[id] = places
	}
}

// take returns what was kept, once; nil if nothing was.
func (l *lookedUp) take(kind seal.Kind, id seal.ChunkID) []index.Place {
	if kind != seal.KindData {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	places := l.places[id]
	delete(l.places, id)
	return places
}
