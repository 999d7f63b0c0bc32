package placement

import (
	"cmp"
	"math"
	"slices"

	"holdfast/erasure"
)

// This file holds the rule of how much data some nodes can still take. It plays Choose until the nodes are full.
// A formula over the free space would promise too much, because the draw fills small nodes sooner than the best plan would.

// fillSteps is about how many segments Fill plays. The chance in their draws moves the result by a few percent.
const fillSteps = 512

// Filled is the result of Fill.
type Filled struct {
	Bytes  int64 // of data, before redundancy
	Limits []int // the nodes at which more space would let more data in, the smallest first
}

// Fill returns how much data can be placed while each segment still gets a given number of shards, at least one.
// Reserve says how many bytes each node must keep free once so much data is added.
func Fill(code erasure.Code, nodes []Candidate, shards int, reserve func(added int64) int64) Filled {
	f := filling{code: code, nodes: nodes, shards: max(shards, 1), reserve: reserve}
	roughly := f.play(maxWeight)
	rows := f.play(roughly/fillSteps + 1)
	return Filled{Bytes: f.data(rows), Limits: f.limits()}
}

// Placeable returns how many shards of a segment Choose places.
func Placeable(code erasure.Code, nodes []Candidate) int { return len(holdersOf(0, code, nodes)) }

// holdersOf returns the node of each shard that finds one.
func holdersOf(segment int, code erasure.Code, nodes []Candidate) []int {
	placed, _ := Choose([32]byte{}, segment, code, nodes) // the gaps say the same as the error
	return slices.DeleteFunc(placed, func(i int) bool { return i == None })
}

// filling is the work of one Fill.
type filling struct {
	code    erasure.Code
	nodes   []Candidate
	shards  int
	reserve func(added int64) int64

	drawn []Candidate // as one backup weighs them; a node loses its space when it is full
	left  []int64     // of each node, beyond its reserve
}

// data returns the size of segments whose rows add up to a length.
func (f *filling) data(rows int64) int64 {
	k := int64(f.code.K)
	return min(rows, math.MaxInt64/2/k) * k
}

// play places segments with rows of up to step bytes until one gets too few shards. It returns the sum of their row lengths.
func (f *filling) play(step int64) (rows int64) {
	f.drawn, f.left = Bound(f.nodes), make([]int64, len(f.nodes))
	used := make([]int64, len(f.nodes))
	for segment := 0; ; segment++ {
		reserve := f.reserve(f.data(rows))
		for i, c := range f.nodes {
			f.left[i] = int64(c.space()) - used[i] - reserve
			if f.left[i] < int64(f.code.N) {
				f.drawn[i].Space = 0
			}
		}
		holders := holdersOf(segment, f.code, f.drawn)
		if len(holders) < f.shards {
			return rows
		}
		size := f.longestRow(holders, step)
		for _, i := range holders {
			used[i] += size
		}
		rows += size
	}
}

// longestRow returns the length, up to a limit, at which all holders have space for their shards of a segment.
func (f *filling) longestRow(holders []int, limit int64) int64 {
	shards := map[int]int64{}
	for _, i := range holders {
		shards[i]++
		limit = min(limit, f.left[i]/shards[i])
	}
	return limit
}

// limits follows a play. A node with less than a tenth of its space left counts as full, since it would be the next limit.
func (f *filling) limits() (nodes []int) {
	for i, c := range f.nodes {
		if f.left[i] < int64(c.space())/10 {
			f.drawn[i].Space = 0
		}
	}
	placed := Placeable(f.code, f.drawn)
	for i, c := range f.drawn {
		if c.Takes() {
			continue
		}
		f.drawn[i].Space = 1
		if Placeable(f.code, f.drawn) > placed {
			nodes = append(nodes, i)
		}
		f.drawn[i] = c
	}
	slices.SortStableFunc(nodes, func(a, b int) int { return cmp.Compare(f.nodes[a].Space, f.nodes[b].Space) })
	return nodes
}
