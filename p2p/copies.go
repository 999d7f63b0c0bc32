package p2p

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
)

// This file holds how a node notices that another process runs with its key, as a copy of its
// folder or of its machine does: it finds records in the DHT that the key has signed and this
// process has not.
//
// One such record may be left of an earlier run whose clock was ahead. So the node publishes its
// own with a higher number, which makes the other one do the same if it lives, and believes the
// second.

// Copy looks once for another process with this node's key. While it only suspects one it says
// so: then it is worth looking again soon. Once it is sure it returns where others are told to
// reach the other one.
func (h *Host) Copy(ctx context.Context) (addrs []string, suspect bool, err error) {
	if !h.isNode() {
		return nil, false, ErrNotNode
	}
	d, err := h.company()
	if err != nil {
		return nil, false, err
	}
	value, err := h.value(ctx, nodeKey(h.ID()))
	if errors.Is(err, ErrNotFound) {
		return nil, false, nil
	}
	if err != nil {
		return nil, false, fmt.Errorf("look for own record: %w", err)
	}
	r, err := nodeValidator{h.Network(), h.Now}.parse(nodeKey(h.ID()), value)
	if err != nil {
		return nil, false, fmt.Errorf("look for own record: %w", err)
	}
	foreign, again := h.memory.foreign(r.Seq)
	if !foreign {
		return nil, false, nil
	}
	if again {
		addrs = r.Addrs
	}
	h.report("publish node record", h.putRecord(ctx, d)) // or the next look does
	return addrs, true, nil
}

// ownKept is how many numbers of its own records a host remembers.
const ownKept = 64

// foreign reports whether a record of this key is none of this run, nor of an earlier one, and
// whether there was another such record before. Later records get higher numbers.
func (m *memory) foreign(seq int64) (foreign, again bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.own) == 0 || seq < m.first || slices.Contains(m.own, seq) {
		return false, false
	}
	again = m.other != 0 && m.other != seq
	// Two copies that went on from the same record with the same number would each take the other's for its own.
	m.other, m.seq = seq, max(m.seq, seq+rand.Int64N(1<<10))
	return true, again
}
