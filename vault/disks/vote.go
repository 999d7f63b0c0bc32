package disks

import (
	"math/rand/v2"
	"slices"

	"holdfast/erasure"
)

// votingRounds is how many choices of k rows are decoded: enough to draw nearly each of the 70 that
// a code 4/8 has.
const votingRounds = 256

// vote corrects errors whose places are unknown. It decodes many choices of k received rows: the sure
// ones, and some of the doubtful ones, at first in their order. A result that is confirmed ends it. Otherwise
// each column is that of the result which agrees with most received rows, which is right where few rows are
// damaged in the same column. It returns nil without more than k rows.
func vote(coder *erasure.Coder, received [][]byte, doubtful []int, confirmed func([][]byte) bool) [][]byte {
	k, there := coder.Code().K, present(received)
	if len(there) <= k {
		return nil
	}
	sure := slices.DeleteFunc(slices.Clone(there), func(row int) bool { return slices.Contains(doubtful, row) })
	random, tried := rand.New(rand.NewPCG(0, 0)), map[string]bool{}
	var best [][]byte
	agreed := make([]int, len(received[there[0]]))
	for range votingRounds {
		chosen := slices.Concat(sure, doubtful[:k-len(sure)])
		if key := choiceKey(chosen); !tried[key] {
			tried[key] = true
			decoded := complete(coder, received, chosen)
			if confirmed(decoded) {
				return decoded
			}
			best = keepBetter(best, decoded, received, agreed)
		}
		random.Shuffle(len(doubtful), func(i, j int) { doubtful[i], doubtful[j] = doubtful[j], doubtful[i] })
	}
	return best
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
		count := 0
		for _, row := range there {
			if decoded[row][column] == received[row][column] {
				count++
			}
		}
		if count > agreed[column] {
			agreed[column] = count
			for row, p := range decoded {
				best[row][column] = p[column]
			}
		}
	}
	return best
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
