package check

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/vault/index"
	"holdfast/vault/object"
)

// This file holds the rule that a full check fetches sound data once. While a segment is in memory for its shards,
// the chunks that its commit lists there are opened. That can only prove claims: checkClaims judges all others.

// proofs knows which claims have been found true. Only one goroutine uses it, except through look.
type proofs struct {
	reader *object.Reader
	metas  map[ident.CID]ident.CID // the metadata segments of the entries whose claims are checked

	mu     sync.Mutex
	proved map[ident.CID][]bool // by metadata segment, and then by the segments of its index
	last   commitIndex          // segments come commit by commit, so one is enough
}

type commitIndex struct {
	meta ident.CID
	seal.Index
	err error
}

func newProofs(r *object.Reader, list *checklist) *proofs {
	p := &proofs{reader: r, metas: map[ident.CID]ident.CID{}, proved: map[ident.CID][]bool{}}
	for _, l := range list.entries {
		if meta, ok := claimsIn(list.session, l); ok {
			p.metas[l.CID] = meta
		}
	}
	return p
}

// look returns what is to be done with a segment in memory; nil for nothing.
func (p *proofs) look(seg index.Segment) func(context.Context, object.Checked) {
	if p == nil || !p.metas[seg.Entry].Defined() {
		return nil
	}
	meta := p.metas[seg.Entry]
	return func(ctx context.Context, c object.Checked) {
		read := c.Index
		if seg.CID != meta {
			read = func() (seal.Index, error) { return p.reader.Index(ctx, meta) }
		}
		x, proved := p.indexOf(meta, read)
		for i, listed := range x.Segments {
			if cmp.Or(listed.Segment, meta) == seg.CID && c.Holds(ctx, listed.Size, chunksIn(x, i)) {
				p.mu.Lock()
				proved[i] = true
				p.mu.Unlock()
			}
		}
	}
}

// indexOf returns a commit's index, and its part of proved. An index that cannot be read is empty.
func (p *proofs) indexOf(meta ident.CID, read func() (seal.Index, error)) (seal.Index, []bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.last.meta != meta {
		p.last = commitIndex{meta: meta}
		p.last.Index, p.last.err = read()
	}
	if p.last.err != nil {
		return seal.Index{}, nil
	}
	if len(p.proved[meta]) != len(p.last.Segments) {
		p.proved[meta] = make([]bool, len(p.last.Segments))
	}
	return p.last.Index, p.proved[meta]
}

// chunksIn returns the chunks that an index lists in its i-th segment.
func chunksIn(x seal.Index, i int) []seal.IndexChunk {
	bySegment := func(c seal.IndexChunk, i int) int { return cmp.Compare(int(c.Segment), i) }
	from, _ := slices.BinarySearchFunc(x.Chunks, i, bySegment)
	to, _ := slices.BinarySearchFunc(x.Chunks, i+1, bySegment)
	return x.Chunks[from:to]
}

// of returns which segments of a commit's index hold all that it says; nil if nothing is known.
func (p *proofs) of(meta ident.CID) []bool {
	if p == nil {
		return nil
	}
	return p.proved[meta]
}
