package disks

import (
	"bytes"
	"slices"

	"holdfast/erasure"
	"holdfast/store"
)

// maxMended is how many bytes of mended groups a segment keeps.
const maxMended = 512 << 10

// group returns one group of a row; nil if it is lost. The caller does not change it.
func (seg *segment) group(row int, group int64) []byte {
	if p := verified(seg.readings(row, group)); p != nil {
		return p
	}
	seg.mu.Lock()
	defer seg.mu.Unlock()
	rows, known := seg.mended[group]
	if !known {
		rows = seg.mend(group)
		if seg.mended == nil || len(seg.mended)*len(rows)*store.GroupSize > maxMended {
			seg.mended = map[int64][][]byte{}
		}
		seg.mended[group] = rows
	}
	return rows[row]
}

func (seg *segment) readings(row int, group int64) (all []reading) {
	for _, f := range seg.rows[row] {
		all = append(all, f.readGroup(group))
	}
	return all
}

// verified returns the reading of a row's group that any of its files proves; nil for none.
func verified(all []reading) []byte {
	proof := proofIn(all)
	for p := range readings(dataIn(all)) {
		if proof.Matches(p) {
			return p
		}
	}
	return nil
}

func proofIn(all []reading) store.GroupProof {
	for _, r := range all {
		if r.proof.Known() {
			return r.proof
		}
	}
	return store.GroupProof{}
}

func dataIn(all []reading) (data [][]byte) {
	for _, r := range all {
		if r.data != nil {
			data = append(data, r.data)
		}
	}
	return data
}

// stripe is the same group of all rows.
type stripe struct {
	coder  *erasure.Coder
	read   [][][]byte // by row, as its files have it
	proofs []store.GroupProof
	good   [][]byte // verified; nil for the others
}

// mend returns one group of all rows, nil for those that are lost. It goes from the cheapest way to
// the dearest until k rows are verified: rows that are intact, the code's own correction of errors,
// and a search for one flipped bit. Last, it trusts rows that have lost their outboard, as truncated
// files have. Such bytes may be wrong; decryption and the chunk IDs then refuse them.
func (seg *segment) mend(group int64) [][]byte {
	n := len(seg.rows)
	s := stripe{read: make([][][]byte, n), proofs: make([]store.GroupProof, n), good: make([][]byte, n)}
	if seg.coder == nil {
		seg.coder, _ = erasure.NewCoder(seg.Code()) // the descriptor was checked
	}
	s.coder = seg.coder
	for row := 0; row < n && !s.enough(s.good); row++ {
		all := seg.readings(row, group)
		s.read[row], s.proofs[row], s.good[row] = dataIn(all), proofIn(all), verified(all)
	}
	voted := s.correct()
	for row := 0; row < n && !s.enough(s.good); row++ {
		if s.unflip(row, seg.shelf) {
			voted = s.correct()
		}
	}
	return s.best(voted)
}

func (s *stripe) enough(rows [][]byte) bool { return len(present(rows)) >= s.coder.Code().K }

// present returns the numbers of the rows that are there.
func present(rows [][]byte) (numbers []int) {
	for row, p := range rows {
		if p != nil {
			numbers = append(numbers, row)
		}
	}
	return numbers
}

// correct lets the rows outvote each other's errors, and keeps the results that verify. It returns all
// results; nil if there was no vote.
func (s *stripe) correct() [][]byte {
	if s.enough(s.good) {
		return nil
	}
	received := slices.Clone(s.good)
	for row, copies := range s.read {
		if received[row] == nil && len(copies) > 0 {
			received[row] = majority(copies)
		}
	}
	voted := vote(s.coder, received, present(s.good))
	for row, p := range voted {
		if s.good[row] == nil && s.proofs[row].Matches(p) {
			s.good[row] = p
		}
	}
	return voted
}

// unflip reports whether it has corrected a row. Damage with one cause often has one offset, so the search
// begins where the last one succeeded.
func (s *stripe) unflip(row int, sh *Shelf) bool {
	for _, p := range s.read[row] {
		if s.good[row] != nil || blank(p) {
			continue
		}
		if at, ok := s.proofs[row].Unflip(p, int(sh.flipped.Load())); ok {
			sh.flipped.Store(int64(at))
			s.good[row] = p
			return true
		}
	}
	return false
}

// blank reports whether a sector of a group was wiped or unreadable: more than one bit is wrong then.
// Shards are ciphertext, and their padding is shorter.
func blank(p []byte) bool { return bytes.Contains(p, make([]byte, 512)) }

// best completes the verified rows, with unverified ones if they are too few.
func (s *stripe) best(voted [][]byte) [][]byte {
	rows := slices.Clone(s.good)
	for row, copies := range s.read {
		switch {
		case s.enough(rows) || rows[row] != nil || s.proofs[row].Known() || len(copies) == 0:
		case voted != nil:
			rows[row] = voted[row]
		default:
			rows[row] = majority(copies)
		}
	}
	if s.enough(rows) {
		return complete(s.coder, rows, present(rows)[:s.coder.Code().K])
	}
	return rows
}
