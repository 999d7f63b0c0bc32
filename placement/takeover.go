package placement

import (
	"cmp"
	"math/bits"
	"slices"

	"holdfast/erasure"
	"holdfast/internal/ident"
)

// This file holds the rule of which operator may take over a row that is lost, or that has
// to leave its holder.
//
// SPEC: Candidates are ordered by BLAKE3 of segment CID, row and operator key, so that speed
// and claimed space win no extra shards.
//
// The name of a segment comes from its writer, and the key of an operator from the charter:
// neither can be chosen for the other.

// takeover draws who may take over the rows of one segment.
type takeover struct {
	seed      [32]byte
	operators []operator // that take shards
	median    uint64     // of their weights
}

func newTakeover(seed [32]byte, nodes []Candidate) takeover {
	t := takeover{seed: seed, operators: rank(lots{seed, 0}, nodes, func(int) bool { return true })}
	weights := make([]uint64, len(t.operators))
	for i, o := range t.operators {
		weights[i] = o.lot.weight
	}
	t.median = median(weights)
	return t
}

// order returns the nodes that take shards in the order in which they may take a row over.
func (t takeover) order(row int) []int {
	type heir struct {
		operator
		passes bool
		number uint64
	}
	l, heirs := lots{t.seed, row}, make([]heir, len(t.operators))
	for i, o := range t.operators {
		heirs[i] = heir{o, t.passes(l, o), l.number(lotTakeover, o.key)}
	}
	slices.SortFunc(heirs, func(a, b heir) int {
		if a.passes != b.passes {
			if a.passes {
				return 1
			}
			return -1
		}
		return cmp.Or(cmp.Compare(a.number, b.number), a.key.Compare(b.key))
	})
	var nodes []int
	for _, h := range heirs {
		for _, n := range h.nodes {
			nodes = append(nodes, n.node)
		}
	}
	return nodes
}

// passes reports whether an operator lets the others go first. One with half of the median
// weight or more never does, so that members who weigh him a little differently agree; one
// with less takes his turn in proportion.
func (t takeover) passes(l lots, o operator) bool {
	if 2*o.lot.weight >= t.median {
		return false
	}
	lot, _ := bits.Mul64(l.number(lotPass, o.key), t.median) // below the median
	return lot >= 2*o.lot.weight
}

// MayTake reports whether an operator may take over one of the rows that are lost, or have
// to leave: Replace gives it to him, or no more than so many others come before him. He
// counts as one with room. The other arguments are those of Replace.
func MayTake(seed [32]byte, code erasure.Code, nodes []Candidate, placed, rows []int, row int, by ident.PublicKey, others int) bool {
	i := slices.Index(rows, row)
	if i < 0 {
		return false
	}
	if to := Replace(seed, code, nodes, placed, rows)[i]; to != None && nodes[to].Operator == by {
		return true
	}
	nodes = slices.Clone(nodes)
	for i, c := range nodes {
		if c.Operator == by && !c.Takes() {
			nodes[i].Space, nodes[i].Weight = max(c.Space, 1), max(c.Weight, 1)
		}
	}
	r := newReplacing(seed, code, nodes, placed, rows)
	free := r.draw.order(row)
	for range others + 1 {
		next := r.best(free)
		if next == None {
			return false
		}
		if nodes[next].Operator == by {
			return true
		}
		free = slices.DeleteFunc(free, func(i int) bool { return nodes[i].Operator == nodes[next].Operator })
	}
	return false
}
