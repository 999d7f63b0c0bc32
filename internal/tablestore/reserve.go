package tablestore

import (
	"sync/atomic"
	"time"

	"holdfast/internal/journal"
)

// This file holds how much room the writer keeps for itself. A stolen access key can empty a bucket and fill the
// quota, and a rewind must then write the old rows twice: as transactions, and as a run.

// peak is the greatest weight of the table in the present period, and in the one before.
type peak struct {
	Since  int64 `cbor:"since"`
	Weight int64 `cbor:"weight"`
	Before int64 `cbor:"before"`
}

// with notes a weight, which then counts for at least the retention.
func (p peak) with(weight int64, now time.Time, retention time.Duration) peak {
	if now.Sub(time.UnixMilli(p.Since)) > max(retention, commitAtLeast) {
		p = peak{Since: now.UnixMilli(), Before: p.Weight}
	}
	p.Weight = max(p.Weight, weight)
	return p
}

// scales keeps upper bounds of the table's weight. It is safe for concurrent use.
type scales struct {
	runs, peak atomic.Int64 // of the newest commit
	put        atomic.Int64 // of the rows that were written after those runs
}

// adopt takes a commit whose runs have covered some of what was put.
func (s *scales) adopt(m manifest, covered int64) {
	var weight int64
	for _, r := range m.Runs {
		weight += r.Weight
	}
	s.runs.Store(weight)
	s.peak.Store(max(m.Peak.Weight, m.Peak.Before))
	s.put.Add(-covered)
}

// weight is not below that of any state since the newest commit's runs.
func (s *scales) weight() int64 { return s.runs.Load() + s.put.Load() }

// reserve is the journal's Config.Reserve.
//
// SPEC: Transactions that put rows leave twice the sum of the table's weight and its peak. Content leaves the weight once more.
func (s *scales) reserve() journal.Reserve {
	weight := s.weight()
	rewind := 2 * (weight + max(weight, s.peak.Load()))
	return journal.Reserve{Rows: rewind, Content: rewind + weight}
}

// weighRecovered counts the changes that a restart has replayed behind the runs.
func (e *epoch) weighRecovered(h head) {
	local := e.store.local
	unsaved := local.unsaved()
	saved, _ := local.changedWeight(upto(h.Runs)) // a copy that cannot be read ends the epoch
	e.scales.put.Store(saved + unsaved)
	e.scales.adopt(h.manifest, 0)
}
