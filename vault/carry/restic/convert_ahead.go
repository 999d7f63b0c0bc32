package restic

import (
	"holdfast/internal/fan"
	"holdfast/snapshot"
)

// This file reads the listings of neighbouring folders at the same time, since decoding them is most of a night's work.

// Limits of reading ahead.
const (
	listingsAtOnce = 16
	mostEarly      = 48        // listings that wait
	earlySize      = 128 << 10 // of each
	earlyReach     = 256       // entries that are looked through
)

// listing is a decoded tree blob.
type listing struct {
	entries []node
	size    int
	err     error
}

func (r *Repository) readListing(id ID, limit uint32) listing {
	p, err := r.readBlob(id, limit)
	if err != nil {
		return listing{err: err}
	}
	entries, err := parseTree(p)
	return listing{entries, len(p), err}
}

// readAhead is given a folder's entry and those after it. A listing that fails here is read again in its turn.
func (c *converter) readAhead(entries []node) {
	if len(c.early) >= mostEarly || !c.isUnread(entries[0]) {
		return
	}
	var ids []ID
	for _, e := range entries[:min(len(entries), earlyReach)] {
		if len(ids) < listingsAtOnce && c.isUnread(e) {
			ids = append(ids, e.Subtree)
		}
	}
	for i, l := range fan.Map(ids, readers, func(id ID) listing { return c.repo.readListing(id, earlySize) }) {
		c.early[ids[i]] = l
	}
}

func (c *converter) isUnread(e node) bool {
	if snapshot.Type(e.Type) != snapshot.Dir {
		return false
	}
	_, isKnown := c.folders.Get(e.Subtree)
	_, isEarly := c.early[e.Subtree]
	return !isKnown && !isEarly
}
