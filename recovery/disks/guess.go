package disks

import (
	"bytes"
	"maps"
	"slices"

	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/store"
)

// This file decides groups that no outboard proves, as in truncated files: by the agreement of more than
// k rows, or else by the hashes of whole rows. What stays open is left to decryption: see object.Guess.

const (
	maxGuessedRow = 32 << 20 // bytes of a row that is put together to be hashed
	maxGuesses    = 32 << 20 // bytes of the guesses that a segment keeps
	maxHashed     = 1 << 30  // bytes that are hashed for one row
)

// guesses returns what a stripe with fewer than k verified rows may be, the most likely first.
// Voted is the result of correct.
func (s *stripe) guesses(voted [][]byte) (all [][][]byte) {
	k, sure, received := s.coder.Code().K, present(s.good), s.received()
	doubtful, best := s.doubtful(), s.best(voted)
	if voted == nil {
		return append([][][]byte{best}, s.withOtherFiles(best)...)
	}
	if slices.ContainsFunc(doubtful, func(row int) bool { return s.proofs[row].Known() }) {
		return [][][]byte{best} // a proof would have confirmed k intact rows
	}
	clean := slices.DeleteFunc(doubtful, func(row int) bool { return blank(received[row]) })
	for some := range s.choices(clean, k-len(sure)) {
		decoded := complete(s.coder, received, slices.Concat(sure, some))
		if slices.ContainsFunc(clean, func(row int) bool { return !slices.Contains(some, row) && bytes.Equal(decoded[row], received[row]) }) {
			return [][][]byte{decoded}
		}
		if len(all)*len(decoded)*store.GroupSize < maxGuesses/2 {
			all = append(all, decoded)
		}
	}
	switch {
	case outvotes(best, received, k):
		return [][][]byte{best}
	case len(all) == 1: // the zeros of the other rows have only misled the vote
		return append(all, best)
	}
	return slices.Insert(all, 0, best)
}

// withOtherFiles returns what k rows or fewer give if one of them is taken from another of its files.
func (s *stripe) withOtherFiles(best [][]byte) (all [][][]byte) {
	for _, row := range s.doubtful() {
		for _, p := range s.read[row] {
			if s.proofs[row].Known() || best[row] == nil || bytes.Equal(p, best[row]) || len(all) == maxReadings {
				continue
			}
			other := *s
			other.read = slices.Clone(s.read)
			other.read[row] = [][]byte{p}
			all = append(all, other.best(nil))
		}
	}
	return all
}

// addHeads gives the rows of a first group that cannot be mended their start as it was read, followed by
// a gap. It has the key to the whole segment, and the damage may be elsewhere.
func (s *stripe) addHeads(guess [][]byte) {
	for row, p := range s.received() {
		if p != nil && guess[row] == nil {
			guess[row] = make([]byte, len(p))
			copy(guess[row], p[:seal.HeadSize])
		}
	}
}

// outvotes reports whether more than k received rows agree with the decoded ones in every column.
func outvotes(decoded, received [][]byte, k int) bool {
	there := present(received)
	ends := make([]int, len(received))
	for _, row := range there {
		ends[row] = kept(received[row])
	}
	for column := range received[there[0]] {
		there = slices.DeleteFunc(there, func(row int) bool { return column >= ends[row] }) // zeros agree with each other
		if agreeing(decoded, received, there, column) <= k {
			return false
		}
	}
	return true
}

// decide returns the guesses that are left for each group that has several, after the hashes of whole rows
// have excluded what they can. The caller holds seg.mu.
func (seg *segment) decide() map[int64][][][]byte {
	open, kept := map[int64][][][]byte{}, 0
	if seg.RowSize() > maxGuessedRow {
		return open
	}
	for group := range store.Groups(seg.RowSize()) {
		if seg.stopped() {
			return nil
		}
		if guesses := seg.mend(group); len(guesses) > 1 {
			if kept += len(guesses) * len(seg.rows) * store.GroupSize; kept > maxGuesses {
				return map[int64][][][]byte{}
			}
			open[group] = guesses
		}
	}
	for row := range seg.rows {
		seg.decideRow(row, open)
	}
	for group, guesses := range open {
		open[group] = [][][]byte{guesses[0]}
	}
	return open
}

// decideRow seeks the guesses with which a row has its hash, and removes those that differ from them in it.
func (seg *segment) decideRow(row int, open map[int64][][][]byte) {
	values := map[int64][][]byte{}
	for group, guesses := range open {
		values[group] = valuesOf(guesses, row, len(guesses))
	}
	maps.DeleteFunc(values, func(_ int64, all [][]byte) bool { return len(all) <= 1 })
	if len(values) == 0 {
		return
	}
	whole := seg.likelyRow(row, open)
	t := trials{seg: seg, hash: seg.Shards[row], left: maxHashed / seg.RowSize()}
	if whole == nil || !t.combine(whole, slices.Sorted(maps.Keys(values)), values) {
		return
	}
	for group := range values {
		right := whole[group*store.GroupSize:][:seg.groupLength(group)]
		open[group] = slices.DeleteFunc(open[group], func(g [][]byte) bool { return !bytes.Equal(g[row], right) })
	}
}

// valuesOf returns the different values that a row has in some guesses.
func valuesOf(guesses [][][]byte, row, most int) (values [][]byte) {
	for _, g := range guesses {
		if g[row] != nil && len(values) < most && !slices.ContainsFunc(values, func(p []byte) bool { return bytes.Equal(p, g[row]) }) {
			values = append(values, g[row])
		}
	}
	return values
}

// likelyRow returns a row with the first guess for each group; nil if a group of it is lost.
func (seg *segment) likelyRow(row int, open map[int64][][][]byte) []byte {
	whole := make([]byte, 0, seg.RowSize())
	for group := range store.Groups(seg.RowSize()) {
		guesses := open[group]
		if guesses == nil {
			guesses = seg.mend(group)
		}
		if guesses[0][row] == nil || seg.stopped() {
			return nil
		}
		whole = append(whole, guesses[0][row]...)
	}
	return whole
}

// trials is a search for the row that has a hash.
type trials struct {
	seg  *segment
	hash ident.CID
	left int64
}

// combine puts each combination of some groups' values into a row, until it has the hash or no trials are left.
func (t *trials) combine(row []byte, groups []int64, values map[int64][][]byte) bool {
	if len(groups) == 0 {
		t.left--
		return ident.SumRaw(row) == t.hash
	}
	return slices.ContainsFunc(values[groups[0]], func(p []byte) bool {
		copy(row[groups[0]*store.GroupSize:], p)
		return t.left > 0 && !t.seg.stopped() && t.combine(row, groups[1:], values)
	})
}
