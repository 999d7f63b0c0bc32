package journal

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"holdfast/seal"
)

const (
	// fullBatch is the size from which a batch takes no more large content. All else is taken up to brimBatch, so that
	// it does not compete with waiting uploads. One more chunk or transaction may exceed either.
	fullBatch  = 4 << 20
	brimBatch  = 6 << 20
	smallChunk = 64 << 10

	changesChunk  = 1 << 20
	directoryRow  = 48 // docs/spec/format.md, section 4
	sectionFooter = 32

	// stepShift moves the steps of a full batch's padding. Incompressible content comes in whole MiB, so its directory
	// and changes would otherwise always cost a whole step, which is 3 % of the space.
	stepShift = 8 << 10
)

// Batch is what gathers for one record. Its methods are for the function that a Writer calls with it.
type Batch struct {
	Log    uint64
	Offset uint32 // of the record in each row
	Room   Room   // in Transact: the first kind of change that has room

	data    []byte
	chunks  []seal.Row
	changes []byte
	wanted  bool // a caller waits for it
	endsLog bool

	// These are set when it is cut.
	sealed  uint32
	log     *openLog
	durable func(end Position)

	end  Position      // set when it is sealed
	done chan struct{} // closed when it is durable

	enoughSince time.Time // since when it waits only for the sake of a disk
}

// AddChunk copies a stored data chunk, and returns its offset in the section's plaintext.
func (b *Batch) AddChunk(r seal.Row, stored []byte) uint32 {
	r.Kind, r.Offset, r.Stored = seal.KindData, uint32(len(b.data)), uint32(len(stored))
	if need := len(b.data) + len(stored); need > cap(b.data) {
		old := b.data
		b.data = append(Buffer(max(need, min(4*need, fullBatch+fullBatch/4)))[:0], old...)
		Recycle(old)
	}
	b.data, b.chunks = append(b.data, stored...), append(b.chunks, r)
	return r.Offset
}

// AddChanges copies at most 6 MiB that Record.Changes will return.
func (b *Batch) AddChanges(p []byte) { b.changes = append(b.changes, p...) }

// Sealed returns the length of the record's sealed section, or 0 while the batch still gathers. It may also be
// called once the record is durable.
func (b *Batch) Sealed() uint32 { return b.sealed }

func (b *Batch) empty() bool { return len(b.chunks) == 0 && len(b.changes) == 0 }

func (b *Batch) full() bool { return b.need() >= fullBatch }

func (b *Batch) need() int64 {
	rows := len(b.chunks) + (len(b.changes)+changesChunk-1)/changesChunk
	return int64(len(b.data) + len(b.changes) + rows*directoryRow + sectionFooter)
}

// plainSize is the length of the section's plaintext, which holders see. An exact length would identify compressed content.
//
// SPEC: The section is padded by Padmé. From 4 MiB on, all but 8 KiB of it are rounded, and those are added again.
func (b *Batch) plainSize() int64 {
	if b.full() {
		return seal.Padme(b.need()-stepShift) + stepShift
	}
	return seal.Padme(b.need())
}

// Sealing is what the writer knows of a record that it has sealed. The record may never become durable.
type Sealing struct {
	Log     uint64
	Offset  uint32 // of the record in each row
	Size    uint32 // of the sealed section
	To      seal.Recipient
	Key     seal.PayloadKey
	Content []seal.Row // the directory's data chunks
}

// seal returns the sealed section in a Buffer with room for spare more bytes, and lets go of the plaintext.
func (b *Batch) seal(cfg *Config, spare int) ([]byte, error) {
	to := cfg.Recipient()
	buf := bytes.NewBuffer(Buffer(int(b.sealed) + spare)[:0])
	w, err := seal.NewSectionWriter(buf, b.plainSize(), to)
	if err != nil {
		return nil, err
	}
	for _, c := range b.chunks {
		if _, err := w.Add(c, b.data[c.Offset:][:c.Stored]); err != nil {
			return nil, err
		}
	}
	for p := range slices.Chunk(b.changes, changesChunk) {
		if _, err := w.Add(seal.Row{ID: cfg.Keys.ID(seal.KindTree, p), Plain: uint32(len(p)), Kind: seal.KindTree}, p); err != nil {
			return nil, err
		}
	}
	if _, err := w.Close(true); err != nil {
		return nil, err
	}
	if buf.Len() != int(b.sealed) || b.sealed > MaxSealed {
		return nil, fmt.Errorf("a section has %d bytes where %d were planned", buf.Len(), b.sealed)
	}
	if cfg.Sealed != nil {
		cfg.Sealed(Sealing{b.Log, b.Offset, b.sealed, to, w.PayloadKey(), w.Rows()[:len(b.chunks)]})
	}
	Recycle(b.data)
	b.data, b.chunks, b.changes = nil, nil, nil
	return buf.Bytes(), nil
}
