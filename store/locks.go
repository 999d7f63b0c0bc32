package store

import (
	"encoding/binary"
	"slices"
	"sync"
)

// Locks let one change of a shard's place happen at a time. Keys share locks, which costs a little
// waiting and no memory. A caller that holds any of them takes no further one.
type Locks [1024]sync.Mutex

// Lock locks one shard.
func (l *Locks) Lock(k Key) (unlock func()) {
	m := &l[l.slot(k)]
	m.Lock()
	return m.Unlock
}

// LockAll locks several shards. The locks are taken in one order, so two batches cannot deadlock.
func (l *Locks) LockAll(keys []Key) (unlock func()) {
	slots := make([]int, len(keys))
	for i, k := range keys {
		slots[i] = l.slot(k)
	}
	slices.Sort(slots)
	slots = slices.Compact(slots)
	for _, slot := range slots {
		l[slot].Lock()
	}
	return func() {
		for _, slot := range slots {
			l[slot].Unlock()
		}
	}
}

func (l *Locks) slot(k Key) int {
	h := k.Segment.Hash()
	return int((uint(binary.LittleEndian.Uint16(h[:])) + uint(k.Index)) % uint(len(l)))
}
