package object

import (
	"bytes"

	"holdfast/seal"
)

const (
	// smallLimit is the most data, with its directory rows, that goes into a metadata segment. It is
	// low because a reader of the index fetches it too, and a reused tree object keeps it stored.
	smallLimit   = 64 << 10
	directoryRow = 48
)

// heldChunks are the first chunks of a commit, while it is unknown whether it needs a data segment.
type heldChunks struct {
	chunks []heldChunk
	size   int // in a section
}

type heldChunk struct {
	row    seal.Row
	stored []byte
}

// add keeps a copy of the chunk, and reports whether there was room.
func (h *heldChunks) add(r seal.Row, stored []byte) bool {
	size := h.size + len(stored) + directoryRow
	if size > smallLimit {
		return false
	}
	h.chunks, h.size = append(h.chunks, heldChunk{r, bytes.Clone(stored)}), size
	return true
}

// spillHeld moves the held chunks into a data segment. The caller holds the packer's lock.
func (w *Writer) spillHeld() error {
	held := w.data.held
	w.data.held = heldChunks{}
	for _, c := range held.chunks {
		if err := w.addToSegment(&w.data.chunks, c.row, c.stored); err != nil {
			return err
		}
	}
	return nil
}

// embedHeld moves the held chunks into part A, if all of them fit. The gate is closed.
//
// SPEC: A commit without a data segment MAY also have data chunks in A
func (w *Writer) embedHeld() error {
	w.data.lock <- struct{}{}
	defer func() { <-w.data.lock }()
	held := w.data.held
	if w.batch.count > 0 || !w.batch.tree.fits(held.size) {
		return nil
	}
	w.data.held = heldChunks{}
	for _, c := range held.chunks {
		if _, err := w.batch.tree.add(w.cfg.Recipient, c.row, c.stored); err != nil {
			return err
		}
	}
	return nil
}
