package backuprun

import (
	"sync"

	"holdfast/internal/ident"
	"holdfast/vault/index"
)

// ownSegments are the segments that a chunk may be believed to be stored in: certified
// entries have introduced them, and enough of each is held. The index
// is a cache and does not decide that.
type ownSegments struct {
	mu  sync.Mutex
	ids map[ident.CID]bool // true: the new snapshot needs it
}

// add takes segments in.
func (o *ownSegments) add(needed bool, segments ...index.Segment) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.ids == nil {
		o.ids = make(map[ident.CID]bool, len(segments))
	}
	for _, seg := range segments {
		o.ids[seg.CID] = needed
	}
}

func (o *ownSegments) has(id ident.CID) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	_, ok := o.ids[id]
	return ok
}

// use notes that the new snapshot needs a segment; false if it is none of these.
func (o *ownSegments) use(id ident.CID) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	needed, ok := o.ids[id]
	if ok && !needed {
		o.ids[id] = true
	}
	return ok
}

// isNeeded reports whether the new snapshot needs a segment.
func (o *ownSegments) isNeeded(id ident.CID) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.ids[id]
}
