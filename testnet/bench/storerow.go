package bench

import (
	"cmp"
	"fmt"
	"math"
	"slices"
)

// Holdfast is the Program of the rows that the others are compared with.
const Holdfast = "holdfast"

// StoreRow is one program's work with a store or a repository on the benchmark's disk. Each figure is its own median.
type StoreRow struct {
	Op, Program string
	Runs        int

	Seconds             Spread  // until everything is flushed
	ClientCPU, NodesCPU float64 // seconds
	ClientMem, NodesMem int64   // peak, bytes; 0 if not known
	Fetched             int64   // bytes that a restore of holdfast has read from the nodes; otherwise 0
}

// CPU is the seconds of the client and the nodes together.
func (r StoreRow) CPU() float64 { return r.ClientCPU + r.NodesCPU }

// MeanShare returns the geometric mean of holdfast's time as a share of the fastest peer's, and the number of
// operations that have a peer.
func MeanShare(rows []StoreRow) (mean float64, compared int) {
	var logs float64
	for _, own := range rows {
		if own.Program != Holdfast {
			continue
		}
		best := math.Inf(1)
		for _, peer := range rows {
			if peer.Op == own.Op && peer.Program != Holdfast {
				best = min(best, peer.Seconds.Median)
			}
		}
		if !math.IsInf(best, 1) {
			logs += math.Log(own.Seconds.Median / best)
			compared++
		}
	}
	return math.Exp(logs / float64(max(1, compared))), compared
}

// storeRuns are the samples of one StoreRow.
type storeRuns struct {
	op, program string
	samples     []sample
}

// storeTable has the operations in the order of the first run, and keeps the programs of each together.
type storeTable []storeRuns

func (t *storeTable) add(op, program string, s sample) {
	at := len(*t)
	for i, runs := range *t {
		if runs.op == op && runs.program == program {
			(*t)[i].samples = append(runs.samples, s)
			return
		}
		if runs.op == op {
			at = i + 1
		}
	}
	*t = slices.Insert(*t, at, storeRuns{op, program, []sample{s}})
}

func (t storeTable) rows() (rows []StoreRow) {
	for _, runs := range t {
		median := func(value func(sample) float64) float64 { return spreadOf(runs.samples, value).Median }
		rows = append(rows, StoreRow{
			Op: runs.op, Program: runs.program, Runs: len(runs.samples),
			Seconds:   spreadOf(runs.samples, func(s sample) float64 { return s.client.seconds }),
			ClientCPU: median(func(s sample) float64 { return s.client.cpu }),
			NodesCPU:  median(func(s sample) float64 { return s.nodesCPU }),
			ClientMem: int64(median(func(s sample) float64 { return float64(s.client.memory) })),
			NodesMem:  int64(median(func(s sample) float64 { return float64(s.nodesPeak) })),
			Fetched:   int64(median(func(s sample) float64 { return float64(s.client.fetched) })),
		})
	}
	return rows
}

// isFarBehind reports whether a peer has so far taken more than 1.5 times as long as another peer.
func (t storeTable) isFarBehind(op, program string) bool {
	peers := slices.DeleteFunc(t.rows(), func(r StoreRow) bool { return r.Op != op || r.Program == Holdfast })
	slices.SortFunc(peers, func(a, b StoreRow) int { return cmp.Compare(a.Seconds.Median, b.Seconds.Median) })
	return slices.ContainsFunc(peers, func(r StoreRow) bool { return r.Program == program && r.Seconds.Median > 1.5*peers[0].Seconds.Median })
}

// keepStore adds a sample to the report.
func (b *bench) keepStore(op, program string, s sample) {
	b.storeTable.add(op, program, s)
	b.Progress(fmt.Sprintf("%s, %s: %.2f s", op, program, s.client.seconds))
}
