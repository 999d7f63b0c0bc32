package disks

import (
	"bytes"
	"slices"

	"holdfast/store"
)

// This file treats the zeros that stand for bad blocks and lost ends as erasures, of which a code
// corrects twice as many as of errors in unknown places.

const (
	minGap  = 16 // zeros in a row that ciphertext does not have
	maxGaps = 16 // of one reading: every other sector
)

// gapEdges returns where each run of zeros begins and ends.
func gapEdges(p []byte) (edges []int) {
	for at := 0; len(edges) < 2*maxGaps; {
		next := bytes.Index(p[at:], make([]byte, minGap))
		if next < 0 {
			break
		}
		from := at + next
		at = len(p) - len(bytes.TrimLeft(p[from:], "\x00"))
		edges = append(edges, from, at)
	}
	return edges
}

// gapped is one reading of a row.
type gapped struct {
	row   int
	data  []byte
	edges []int
}

func (g gapped) has(column int) bool {
	passed, _ := slices.BinarySearch(g.edges, column+1)
	return passed%2 == 0
}

// aroundGaps returns guesses that use no gap; nil if no reading has one. After the first, each avoids another
// reading where it can, since that may have a wrong bit as well.
func (s *stripe) aroundGaps() (guesses [][][]byte) {
	var all []gapped
	var edges []int
	for _, row := range present(s.good) {
		all = append(all, gapped{row, s.good[row], nil})
	}
	for _, row := range s.doubtful() {
		for _, p := range s.read[row] {
			all = append(all, gapped{row, p, gapEdges(p)})
			edges = append(edges, all[len(all)-1].edges...)
		}
	}
	if len(edges) == 0 {
		return nil
	}
	edges = append(edges, 0, len(all[0].data))
	slices.Sort(edges)
	edges = slices.Compact(edges)
	guesses = append(guesses, s.byStretches(all, edges))
	for i := len(present(s.good)); i < len(all) && len(guesses) < maxReadings/2; i++ {
		guesses = withGuess(guesses, s.byStretches(slices.Concat(all[:i], all[i+1:], all[i:i+1]), edges))
	}
	return guesses
}

// withGuess adds a guess unless it is there.
func withGuess(guesses [][][]byte, g [][]byte) [][][]byte {
	if slices.ContainsFunc(guesses, func(other [][]byte) bool { return slices.EqualFunc(g, other, bytes.Equal) }) {
		return guesses
	}
	return append(guesses, g)
}

// byStretches decodes each stretch of columns from the first k rows that have no gap there. Where there
// are fewer, they stay as they are, and the others are zeros.
func (s *stripe) byStretches(all []gapped, edges []int) [][]byte {
	out := make([][]byte, len(s.read))
	for row := range out {
		out[row] = make([]byte, len(all[0].data))
	}
	for i := 1; i < len(edges) && !s.stopped(); i++ {
		for row, p := range s.stretch(all, edges[i-1], edges[i]) {
			copy(out[row][edges[i-1]:], p)
		}
	}
	return out
}

// stretch returns the columns between two edges; nil for the rows in which they are lost.
func (s *stripe) stretch(all []gapped, from, to int) [][]byte {
	rows := make([][]byte, len(s.read))
	for _, g := range all {
		if rows[g.row] == nil && g.has(from) {
			if rows[g.row] = g.data[from:to]; s.enough(rows) {
				return complete(s.coder, rows, present(rows))
			}
		}
	}
	return rows
}

// withoutGaps returns those values of the group at from that have no gap between from and to, which
// are offsets in the row. The zeros that pad a segment are no gap.
func (seg *segment) withoutGaps(values [][]byte, row int, from, to int64) [][]byte {
	start := from / store.GroupSize * store.GroupSize
	end := start + seg.groupLength(from/store.GroupSize)
	if row < int(seg.K) {
		end = min(end, int64(seg.Size)-int64(row)*seg.RowSize())
	}
	if from >= end {
		return values
	}
	return slices.DeleteFunc(slices.Clone(values), func(p []byte) bool {
		return bytes.Contains(p[from-start:min(to, end)-start], make([]byte, minGap))
	})
}
