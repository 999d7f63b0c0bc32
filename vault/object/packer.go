package object

import (
	"bytes"
	"context"

	"holdfast/internal/ident"
	"holdfast/seal"
)

// packer fills one data segment after another. Its lock is held for as long as it
// takes to encrypt a chunk or, if holders are slower than the data, to get the next
// buffer.
type packer struct {
	lock           chan struct{}
	chunks, pieces series
	held           heldChunks // empty once chunks has had a segment
}

// series is the segments for one sort of chunk.
type series struct {
	limit   int64 // of a segment's plaintext
	buffers *pool
	open    *segment
}

func (p *packer) all() []*series { return []*series{&p.chunks, &p.pieces} }

// segment is one on its way: being filled, sealed, coded, placed.
type segment struct {
	batch   *batch
	number  int
	memory  []byte // from the pool; buf writes into it
	from    *pool
	buf     *bytes.Buffer
	section *seal.SectionWriter
	header  int // of the age file; known when the section is closed

	descriptor []byte
	id         ident.CID
	rows       [][]byte
}

// addData holds a chunk back while the commit is small, and adds it to a data segment otherwise.
func (w *Writer) addData(r seal.Row, stored []byte) error {
	select {
	case w.data.lock <- struct{}{}:
		defer func() { <-w.data.lock }()
	case <-w.done:
		return w.cause()
	}
	if w.batch.count == 0 && w.data.held.add(r, stored) {
		return w.cause()
	}
	if err := w.spillHeld(); err != nil {
		return err
	}
	return w.addToSegment(&w.data.chunks, r, stored)
}

// addPiece adds a piece to a segment that has only pieces. They are outdated much sooner than other chunks.
//
// SPEC: Pieces go into segments of their own, of up to 8 MiB.
func (w *Writer) addPiece(r seal.Row, stored []byte) error {
	select {
	case w.data.lock <- struct{}{}:
		defer func() { <-w.data.lock }()
	case <-w.done:
		return w.cause()
	}
	return w.addToSegment(&w.data.pieces, r, stored)
}

// addToSegment adds a chunk to the open segment, or to a new one if it does not fit. The
// caller holds the packer's lock.
func (w *Writer) addToSegment(to *series, r seal.Row, stored []byte) error {
	if isOver(w.done) { // nobody gives a buffer back that is taken from now on
		return w.cause()
	}
	if to.open != nil && !to.open.section.Fits(len(stored)) {
		if err := w.handOver(to, w.done, true); err != nil {
			return err
		}
	}
	if to.open == nil {
		if err := w.beginSegment(to); err != nil {
			return err
		}
	}
	_, err := to.open.section.Add(r, stored)
	return err
}

// beginSegment waits for a buffer: here the data is held back by slow holders.
func (w *Writer) beginSegment(of *series) error {
	memory, ok := of.buffers.get(w.done)
	if !ok {
		return w.cause()
	}
	buf := bytes.NewBuffer(memory[:0])
	section, err := seal.NewSectionWriter(buf, of.limit, w.cfg.Recipient)
	if err != nil {
		of.buffers.put(memory)
		return err
	}
	b := w.batch
	of.open = &segment{batch: b, number: b.count, memory: memory, from: of.buffers, buf: buf, section: section}
	b.count++
	w.mu.Lock()
	defer w.mu.Unlock()
	b.left++
	return nil
}

// dropOpen gives the open segments' memory back. The commit has failed.
func (w *Writer) dropOpen() {
	w.data.lock <- struct{}{}
	defer func() { <-w.data.lock }()
	for _, of := range w.data.all() {
		if of.open != nil {
			of.buffers.put(of.open.memory)
			of.open = nil
		}
	}
}

func isOver(done <-chan struct{}) bool {
	select {
	case <-done:
		return true
	default:
		return false
	}
}

// closeOpen seals the open segments and the held chunks, if there are any, and hands the segments over.
func (w *Writer) closeOpen(done <-chan struct{}, full bool) error {
	select {
	case w.data.lock <- struct{}{}:
		defer func() { <-w.data.lock }()
	case <-done:
		return w.stopped()
	}
	if err := w.spillHeld(); err != nil {
		return err
	}
	for _, of := range w.data.all() {
		if of.open == nil {
			continue
		}
		if err := w.handOver(of, done, full); err != nil {
			return err
		}
	}
	return nil
}

// handOver seals the open segment and gives it to a placing goroutine.
func (w *Writer) handOver(of *series, done <-chan struct{}, full bool) error {
	s := of.open
	header, err := s.section.Close(full)
	if err != nil {
		return err
	}
	s.header = header
	of.open = nil
	select {
	case w.full <- s:
		return nil
	case <-done:
		s.from.put(s.memory)
		return w.stopped()
	}
}

// stopped is why something was given up: the commit's end, or else the caller's.
func (w *Writer) stopped() error {
	if err := w.cause(); err != nil {
		return err
	}
	return context.Canceled
}
