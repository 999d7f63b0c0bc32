package driver

import "holdfast/internal/ident"

// Memory is what one offering under a charter leaves to the next. The zero value is ready.
type Memory struct {
	begun  map[ident.PublicKey]begunHeight // lanes in which an entry was given up
	proofs map[ident.CID][]ident.Signed    // acks that prove a lane's head final, where its attempt is above 0
}

// begunHeight is an attempt for which reports leave the writer free, and at which
// nothing was proposed.
type begunHeight struct {
	height, attempt int64
	reports         []ident.Signed
}

func (m *Memory) noteBegun(lane ident.PublicKey, b begunHeight) {
	if m.begun == nil {
		m.begun = map[ident.PublicKey]begunHeight{}
	}
	m.begun[lane] = b
}

// NoteProof keeps the acks of an entry for the proposal of the next.
func (m *Memory) NoteProof(entry ident.CID, acks []ident.Signed) {
	if m.proofs == nil {
		m.proofs = map[ident.CID][]ident.Signed{}
	}
	m.proofs[entry] = acks
}

// NoteFinal replaces the proofs by what the entry after a decision needs.
func (m *Memory) NoteFinal(d *Decision) {
	m.proofs = nil
	if d.place.Attempt > 0 {
		m.NoteProof(d.entry.CID(), d.acks)
	}
}
