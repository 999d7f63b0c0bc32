package commits

import (
	"context"
	"slices"
	"sync"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// places says where the segments of bucket commits are, without the replica.
type places struct {
	cacheDir string

	mu       sync.RWMutex
	segments map[ident.CID]place
}

// place is where one segment is. Its slices are never changed.
type place struct {
	entry      *history.Link // that introduces it
	nodes      []ident.PublicKey
	descriptor []byte // nil until the entry's body is read for it
}

func (p *places) get(segment ident.CID) (place, bool) {
	p.mu.RLock()
	defer p.mu.RUnlock()
	at, ok := p.segments[segment]
	return at, ok
}

// describe takes the descriptors out of an entry's body.
func (p *places) describe(body []byte) error {
	b, err := ledger.ParseSnapshotBody(body)
	if err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, seg := range b.Segments {
		id := ident.SumDagCBOR(seg.Descriptor)
		if at, ok := p.segments[id]; ok {
			at.descriptor = slices.Clone(seg.Descriptor)
			p.segments[id] = at
		}
	}
	return nil
}

// put takes in some commits' segments, and returns those whose holders have changed. With only, it forgets all others.
func (p *places) put(n segments.Numbered, only bool) (moved []ident.CID) {
	entries := make(map[ident.CID]*history.Link, len(n.Entries))
	for i := range n.Entries {
		entries[n.Entries[i].CID] = &n.Entries[i]
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	before := p.segments
	if only || before == nil {
		p.segments = make(map[ident.CID]place, len(n.Segments))
	}
	for _, seg := range n.Segments {
		old, known := before[seg.CID]
		if known && !slices.Equal(old.nodes, seg.Nodes) {
			moved = append(moved, seg.CID)
		}
		p.segments[seg.CID] = place{entries[seg.Entry], seg.Nodes, old.descriptor}
	}
	return moved
}

func (l *Ledger) findPlaces(ctx context.Context) error {
	all, err := segments.OfBuckets(ctx, l.rep)
	if err != nil {
		return err
	}
	l.demand = nil
	for _, segment := range l.places.put(all, true) {
		l.rows.Relocate(segment)
	}
	return nil
}

// Learn takes in commits that another session has just made, so that reading their segments needs no Sync.
func (l *Ledger) Learn(made segments.Numbered) { l.places.put(made, false) }
