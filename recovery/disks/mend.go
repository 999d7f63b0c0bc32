package disks

import (
	"bytes"
	"iter"
	"slices"

	"holdfast/erasure"
	"holdfast/store"
)

const (
	maxMended   = 512 << 10 // bytes of mended groups that a segment keeps
	maxReadings = 24        // of one group of a row
)

// group returns what one group of a row may be, the likeliest first; nil if it is lost. The caller does not change it.
func (seg *segment) group(row int, group int64) [][]byte {
	seg.budget.count(1)
	defer seg.budget.count(-1)
	// Proving a group without a sound outboard hashes the whole file, so that needs budget too.
	if seg.stopped() {
		return nil
	}
	if p := verified(seg.readings(row, group)); p != nil {
		return [][]byte{p}
	}
	seg.mu.Lock()
	defer seg.mu.Unlock()
	if seg.stopped() {
		return nil
	}
	rows, known := seg.mended[group]
	if !known {
		if rows = seg.likeliest(group); seg.stopped() {
			return nil
		}
		if seg.mended == nil || seg.mendedSize > maxMended {
			seg.mended, seg.mendedSize = map[int64][][][]byte{}, 0
		}
		for _, values := range rows {
			seg.mendedSize += max(1, len(values)) * store.GroupSize
		}
		seg.mended[group] = rows
	}
	return rows[row]
}

func (seg *segment) stopped() bool {
	return seg.shelf.stopped() != nil || seg.budget.exhausted(seg.files)
}

// likeliest is group for all rows. The caller holds seg.mu.
func (seg *segment) likeliest(group int64) [][][]byte {
	guesses := seg.mend(group)
	if len(guesses) > 1 && seg.decided == nil {
		seg.decided = seg.decide()
	}
	rows := make([][][]byte, len(seg.rows))
	for row := range rows {
		rows[row] = valuesOf(slices.Concat(seg.decided[group], guesses), row, maxReadings)
	}
	return rows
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
	// Of two files that differ the first counts, so it is not the one that was cut or wiped.
	slices.SortStableFunc(data, func(a, b []byte) int { return kept(b) - kept(a) })
	if i := slices.IndexFunc(data, func(p []byte) bool { return len(data) == 1 || !blank(p) }); i > 0 {
		data[0], data[i] = data[i], data[0]
	}
	return data
}

// stripe is the same group of all rows.
type stripe struct {
	coder   *erasure.Coder
	read    [][][]byte // by row, as its files have it
	proofs  []store.GroupProof
	good    [][]byte // verified; nil for the others
	stopped func() bool
}

// choices is that of the package, but ends early if the run does.
func (s *stripe) choices(rows []int, n int) iter.Seq[[]int] {
	return func(yield func([]int) bool) {
		choices(rows, n)(func(some []int) bool { return yield(some) && !s.stopped() })
	}
}

// mend returns what one group of all rows may be: one guess or more. It goes from the cheapest way to
// the dearest until k rows are verified: rows that are intact, the code's own correction of errors,
// and a search for one flipped bit. Last, it trusts rows that have lost their outboard, as truncated
// files have. Such bytes may be wrong; decryption and the chunk IDs then refuse them.
func (seg *segment) mend(group int64) [][][]byte {
	n := len(seg.rows)
	s := stripe{read: make([][][]byte, n), proofs: make([]store.GroupProof, n), good: make([][]byte, n)}
	if seg.coder == nil {
		seg.searched = make([][]int64, n)
		seg.coder, _ = erasure.NewCoder(seg.Code()) // the descriptor was checked
	}
	s.coder, s.stopped = seg.coder, seg.stopped
	for row := 0; row < n && !s.enough(s.good) && !s.stopped(); row++ {
		all := seg.readings(row, group)
		s.read[row], s.proofs[row], s.good[row] = dataIn(all), proofIn(all), verified(all)
	}
	voted := s.correct()
	if !s.enough(s.good) && s.breakTies(int(seg.start)) {
		voted = s.correct()
	}
	for row := 0; row < n && !s.enough(s.good) && !s.stopped(); row++ {
		if seg.unflip(&s, row, group) {
			voted = s.correct()
		}
	}
	if s.enough(s.good) {
		return [][][]byte{s.best(voted)}
	}
	guesses := s.aroundGaps()
	if slices.ContainsFunc(guesses, s.confirms) { // a row that went into a guess does not vouch for the others
		return slices.DeleteFunc(guesses, func(g [][]byte) bool { return !s.confirms(g) })
	}
	for _, g := range s.guesses(voted) {
		guesses = withGuess(guesses, g)
	}
	if group == 0 && seg.RowSize() > store.GroupSize {
		s.addHeads(guesses[0])
	}
	return guesses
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

// correct decodes from rows that are not verified, and takes the result for good if it is confirmed. It returns the
// result; nil if there are not more than k rows.
func (s *stripe) correct() [][]byte {
	if s.enough(s.good) {
		return nil
	}
	voted := s.vote()
	if s.confirms(voted) {
		s.good = voted
	}
	return voted
}

// received returns the best reading of each row; nil for those that no file has.
func (s *stripe) received() [][]byte {
	rows := slices.Clone(s.good)
	for _, row := range s.doubtful() {
		rows[row] = majority(s.read[row])
	}
	return rows
}

// doubtful returns the rows that were read and are not verified, those that may be intact first.
func (s *stripe) doubtful() []int {
	var unproved, bad []int
	for row, copies := range s.read {
		switch {
		case s.good[row] != nil || len(copies) == 0:
		case s.proofs[row].Known() || blank(copies[0]):
			bad = append(bad, row)
		default:
			unproved = append(unproved, row)
		}
	}
	for _, rows := range [][]int{unproved, bad} {
		slices.SortStableFunc(rows, func(a, b int) int { return kept(s.read[b][0]) - kept(s.read[a][0]) })
	}
	return append(unproved, bad...)
}

// confirms reports whether decoding has given every damaged row the hash that it should have, and there is
// such a row. An error in a row that it was decoded from would have changed them.
func (s *stripe) confirms(decoded [][]byte) (matched bool) {
	for row, p := range decoded {
		if s.good[row] == nil && s.proofs[row].Known() {
			if matched = s.proofs[row].Matches(p); !matched {
				return false
			}
		}
	}
	return matched
}

// maxSearches is in how many groups of a row a flipped bit is sought in vain. After that the row has
// other damage, and the searches would take minutes.
const maxSearches = 4

// unflip reports whether it has corrected a row. Damage with one cause often has one offset, so the search
// begins where the last one succeeded.
func (seg *segment) unflip(s *stripe, row int, group int64) bool {
	if s.good[row] != nil || !s.proofs[row].Known() || len(seg.searched[row]) == maxSearches || slices.Contains(seg.searched[row], group) {
		return false
	}
	copies := slices.DeleteFunc(slices.Clone(s.read[row]), blank)
	for _, p := range copies {
		if seg.stopped() {
			break
		}
		if at, ok := s.proofs[row].Unflip(p, int(seg.shelf.flipped.Load())); ok {
			seg.shelf.flipped.Store(int64(at))
			s.good[row] = p
			return true
		}
	}
	if len(copies) > 0 {
		seg.searched[row] = append(seg.searched[row], group)
	}
	return false
}

// blank reports whether a sector of a group was wiped or unreadable: more than one bit is wrong then.
// Shards are ciphertext, and their padding is shorter.
func blank(p []byte) bool { return bytes.Contains(p, make([]byte, 512)) }

// cutOff reports whether a group lacks its end. The bytes before may hold a whole sealed part.
func cutOff(p []byte) bool { return kept(p) > 0 && kept(p) < len(p) }

// kept returns the length of a group without the zeros that stand for a lost end.
func kept(p []byte) int {
	if n := len(bytes.TrimRight(p, "\x00")); len(p)-n >= minGap {
		return n
	}
	return len(p)
}

// best returns all rows if k are verified, may be intact or only lack their end, and else the verified ones.
func (s *stripe) best(voted [][]byte) [][]byte {
	rows := slices.Clone(s.good)
	for _, row := range s.doubtful() {
		if !s.enough(rows) && (!s.proofs[row].Known() || cutOff(majority(s.read[row]))) {
			rows[row] = majority(s.read[row])
		}
	}
	switch {
	case !s.enough(rows):
		return rows
	case voted != nil && !s.enough(s.good):
		return voted
	}
	return complete(s.coder, rows, present(rows)[:s.coder.Code().K])
}
