package holdings

import (
	"slices"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger"
)

// This file holds the rule of when a margin is safe.

// Disk is one disk of a person's own store. Every node of another operator counts as a machine with one disk.
type Disk struct {
	Number int
	Nodes  []ident.PublicKey // the seats that fail with it; a seat with added space is on several disks
	Seats  int               // how many operators of these the charter still admits
}

// Rule is what a vault's data must survive to be called safe.
type Rule struct {
	Away      int // operators that may fail: see ledger.Charter.Away
	Operators int // that the charter admits
	Disks     []Disk
}

// RuleOf returns the rule of a vault. Disks is empty unless it uses a person's own store.
func RuleOf(ch ledger.Charter, disks []Disk) Rule { return Rule{ch.Away(), ch.Operators(), disks} }

// Needed returns how many proved rows make a segment with these rows safe. An operator may have more than today's
// share, since data is not spread when others join.
func (r Rule) Needed(code erasure.Code, rows []Row) int {
	held := provedByOperator(rows)
	largest := count(rows, Remembered) - ledger.Left(held, r.Away)
	mayGo := max(largest, code.Share(r.Operators)*r.Away)
	for _, d := range r.Disks {
		if r.mustSurvive(d, code, rows) {
			mayGo = max(mayGo, d.count(rows, Remembered))
		}
	}
	return min(code.N, code.K+mayGo)
}

// NeedsAll reports whether the absence of one seat or operator can make a new segment unsafe because of a disk.
// A backup must then wait for a slow node.
func (r Rule) NeedsAll(code erasure.Code) bool {
	return slices.ContainsFunc(r.Disks, func(d Disk) bool {
		onDisk := min(d.Seats*code.Share(r.Operators), code.N-code.K)
		return d.Seats > 1 && onDisk == code.N-code.K && r.mustSurvive(d, code, nil)
	})
}

// mustSurvive reports whether a segment would survive the loss of a disk if all its rows were there. A row that was
// never placed counts as elsewhere, as far as the other operators can take it.
//
// SPEC: Data is safe only if it survives the loss of each disk whose loss it would survive with all its shards.
func (r Rule) mustSurvive(d Disk, code erasure.Code, rows []Row) bool {
	here, elsewhere := 0, 0
	for _, row := range rows {
		if slices.Contains(d.Nodes, row.Node) {
			here++
		} else if !row.Node.IsZero() {
			elsewhere++
		}
	}
	couldBeElsewhere := min(code.N-here, code.Share(r.Operators)*(r.Operators-d.Seats))
	return max(elsewhere, couldBeElsewhere) >= code.K
}

// count returns how many rows fail with the disk, of those whose knowledge is better than k.
func (d Disk) count(rows []Row, k Knowledge) (n int) {
	for _, row := range rows {
		if row.Knowledge < k && slices.Contains(d.Nodes, row.Node) {
			n++
		}
	}
	return n
}

func provedByOperator(rows []Row) map[ident.PublicKey]int {
	held := map[ident.PublicKey]int{}
	for _, row := range rows {
		if row.Knowledge == Proved {
			held[row.Operator]++
		}
	}
	return held
}

// Exposed returns the numbers of the disks on which some data depends only because shards are missing elsewhere.
// A shard is missing if its knowledge is k or worse. With Remembered, a vault with such a disk is not safe.
func (h *Holdings) Exposed(k Knowledge) (disks []int) {
	if len(h.Rule.Disks) == 0 {
		return nil
	}
	weigh := func(code erasure.Code, rows []Row) {
		there := count(rows, k)
		for _, d := range h.Rule.Disks {
			depends := there >= code.K && there-d.count(rows, k) < code.K
			if depends && !slices.Contains(disks, d.Number) && h.Rule.mustSurvive(d, code, rows) {
				disks = append(disks, d.Number)
			}
		}
	}
	for s, rows := range h.short(k) {
		weigh(s.Code, rows)
	}
	for _, l := range h.Logs {
		weigh(erasure.Code{K: l.K, N: len(l.Rows)}, l.Rows)
	}
	slices.Sort(disks)
	return disks
}
