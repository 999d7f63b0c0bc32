package disks

import (
	"bytes"
	"iter"
	"slices"
)

// maxMixes bounds the mixtures of two copies that are tried.
const maxMixes = 8

// readings yields the copies of one small thing, and then what Mended makes of them.
func readings(copies [][]byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		if !slices.ContainsFunc(copies, func(p []byte) bool { return !yield(p) }) {
			Mended(copies)(yield)
		}
	}
}

// Mended yields what some copies of one small file may have been before they were damaged in different
// places: for copies of equal length the most frequent value of each byte, and mixtures of two. The caller
// verifies them.
func Mended(copies [][]byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		var lengths []int
		for _, p := range copies {
			if !slices.Contains(lengths, len(p)) {
				lengths = append(lengths, len(p))
			}
		}
		for _, n := range lengths {
			same := slices.DeleteFunc(slices.Clone(copies), func(p []byte) bool { return len(p) != n })
			if !slices.ContainsFunc(same, func(p []byte) bool { return !bytes.Equal(p, same[0]) }) {
				continue
			}
			if len(same) > 2 && !yield(majority(same)) {
				return
			}
			if !mix(same[0], same[1], 0, yield) {
				return
			}
		}
	}
}

func majority(copies [][]byte) []byte {
	if len(copies) <= 2 { // the first wins a tie
		return bytes.Clone(copies[0])
	}
	out := make([]byte, len(copies[0]))
	var votes [256]int
	for at := range out {
		out[at] = copies[0][at]
		for _, p := range copies {
			if votes[p[at]]++; votes[p[at]] > votes[out[at]] {
				out[at] = p[at]
			}
		}
		for _, p := range copies {
			votes[p[at]] = 0
		}
	}
	return out
}

// mix yields every way to take each differing stretch from a or from b, if there are few. They lie at offset
// in their files, and no stretch spans two blocks.
func mix(a, b []byte, offset int, yield func([]byte) bool) bool {
	const gap = 4 // equal bytes that may occur by chance inside a damaged stretch
	var stretches [][2]int
	for at := range a {
		switch last := len(stretches) - 1; {
		case a[at] == b[at]:
		case last >= 0 && at-stretches[last][1] <= gap && (offset+at)/blockSize == (offset+stretches[last][0])/blockSize:
			stretches[last][1] = at + 1
		case len(stretches) == maxMixes:
			return true
		default:
			stretches = append(stretches, [2]int{at, at + 1})
		}
	}
	for choice := 1; choice < 1<<len(stretches)-1; choice++ {
		out := bytes.Clone(a)
		for i, s := range stretches {
			if choice>>i&1 == 1 {
				copy(out[s[0]:s[1]], b[s[0]:])
			}
		}
		if !yield(out) {
			return false
		}
	}
	return true
}
