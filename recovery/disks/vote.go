package disks

import (
	"bytes"
	"iter"
	"math/rand/v2"
	"slices"

	"holdfast/erasure"
)

// votingRounds is how many choices of k rows are decoded at most. A code 4/8 has 70.
const votingRounds = 256

// vote corrects errors whose places are unknown. It decodes many choices of k received rows: the sure
// ones, and some of the doubtful ones, at first in their order. A confirmed or unanimous result ends it. Otherwise
// each column is that of the result which agrees with most received rows, which is right where few rows are
// damaged in the same column. It returns nil without more than k rows.
func (s *stripe) vote() [][]byte {
	coder, received, doubtful := s.coder, s.received(), s.doubtful()
	k, there := coder.Code().K, present(received)
	if len(there) <= k {
		return nil
	}
	sure := slices.DeleteFunc(slices.Clone(there), func(row int) bool { return slices.Contains(doubtful, row) })
	var best [][]byte
	agreed := make([]int, len(received[there[0]]))
	for some := range s.choices(doubtful, k-len(sure)) {
		decoded := complete(coder, received, slices.Concat(sure, some))
		unanimous := !slices.ContainsFunc(there, func(row int) bool { return !bytes.Equal(decoded[row], received[row]) })
		if unanimous || s.confirms(decoded) {
			return decoded
		}
		best = keepBetter(best, decoded, received, agreed)
	}
	return best
}

// breakTies verifies rows where a vote shows which stretches are damaged, but not in which row, as with
// k+1 rows. Each stretch is taken as it was read, or as the other rows give it, until the row's hash fits.
// Start is the payload's offset in a file. It reports whether a row was verified.
func (s *stripe) breakTies(start int) (verified bool) {
	for _, row := range s.doubtful() {
		others := slices.DeleteFunc(slices.Concat(present(s.good), s.doubtful()), func(other int) bool { return other == row })
		k := s.coder.Code().K
		if !s.proofs[row].Known() || len(others) < k || s.enough(s.good) || s.stopped() {
			continue
		}
		received := s.received()
		mix(received[row], complete(s.coder, received, others[:k])[row], start, func(p []byte) bool {
			if s.proofs[row].Matches(p) {
				s.good[row], verified = p, true
			}
			return s.good[row] == nil
		})
	}
	return verified
}

// choices yields different choices of n rows, first the first n: all of them if there are at most votingRounds,
// and else that many. Each is valid until the next.
func choices(rows []int, n int) iter.Seq[[]int] {
	return func(yield func([]int) bool) {
		if n > len(rows) {
			return
		}
		count := 1
		for i := 0; i < min(n, len(rows)-n) && count < votingRounds; i++ {
			count = count * (len(rows) - i) / (i + 1)
		}
		rows, random, tried := slices.Clone(rows), rand.New(rand.NewPCG(0, 0)), map[string]bool{}
		for len(tried) < min(count, votingRounds) {
			if key := choiceKey(rows[:n]); !tried[key] {
				if tried[key] = true; !yield(rows[:n]) {
					return
				}
			}
			random.Shuffle(len(rows), func(i, j int) { rows[i], rows[j] = rows[j], rows[i] })
		}
	}
}

func choiceKey(rows []int) string {
	key := make([]byte, len(rows))
	for i, row := range rows {
		key[i] = byte(row)
	}
	slices.Sort(key)
	return string(key)
}

// keepBetter copies into best the columns of decoded that agree with more received rows than agreed says.
func keepBetter(best, decoded, received [][]byte, agreed []int) [][]byte {
	if best == nil {
		for _, p := range decoded {
			best = append(best, slices.Clone(p))
		}
	}
	there := present(received)
	for column := range agreed {
		if agreed[column] == len(there) {
			continue
		}
		if count := agreeing(decoded, received, there, column); count > agreed[column] {
			agreed[column] = count
			for row, p := range decoded {
				best[row][column] = p[column]
			}
		}
	}
	return best
}

// agreeing counts the rows, of some, in which a column was received as it was decoded.
func agreeing(decoded, received [][]byte, rows []int, column int) (count int) {
	for _, row := range rows {
		if decoded[row][column] == received[row][column] {
			count++
		}
	}
	return count
}

// complete returns all rows as they follow from k chosen ones.
func complete(coder *erasure.Coder, rows [][]byte, chosen []int) [][]byte {
	out := make([][]byte, len(rows))
	var wanted []int
	for row := range rows {
		if slices.Contains(chosen, row) {
			out[row] = rows[row]
		} else {
			wanted = append(wanted, row)
		}
	}
	if err := coder.Rebuild(out, wanted); err != nil {
		panic(err) // k rows of one length
	}
	return out
}
