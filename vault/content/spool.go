package content

import (
	"sync"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/object"
)

// This file gives the reader of a snapshot what it needs for the pieces of databases.

// ShareSegments is for work that reads many snapshots. Until end is called, a segment of a database in pieces that was
// fetched for one snapshot serves the others too.
func (fet *Fetcher) ShareSegments() (end func()) {
	fet.ledger.Lock()
	defer fet.ledger.Unlock()
	shared, before := object.NewSpool(fet.History.Dir), fet.shared
	fet.shared = shared
	return func() {
		fet.ledger.Lock()
		defer fet.ledger.Unlock()
		fet.shared = before
		shared.Close()
	}
}

// newSpool returns the spool for one reader. The caller holds the ledger's lock.
func (fet *Fetcher) newSpool() *object.Spool {
	if fet.shared != nil {
		return fet.shared.Share()
	}
	return object.NewSpool(fet.History.Dir)
}

// inSet returns an object.ReaderConfig.Prefers for the segments of a reference set.
func (fet *Fetcher) inSet(set ledger.Set) func(ident.CID) bool {
	var known sync.Map
	x := fet.Index
	return func(segment ident.CID) bool {
		if isIn, ok := known.Load(segment); ok {
			return isIn.(bool)
		}
		seg, found, err := x.Segment(segment)
		if err != nil || !found {
			return false
		}
		isIn := set.Contains(seg.Lane, seg.Number)
		known.Store(segment, isIn)
		return isIn
	}
}
