package tablestore

import (
	"context"
	"sync/atomic"
	"time"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
)

// This file holds how much room the writer keeps for itself. A stolen access key can empty a bucket and fill the
// quota. A rewind must then keep the locked rows, and write the old ones twice: as transactions, and as a run.
// Apart from that, a full vault must have the room to be emptied.

// compactionShare is the part of all logs for which compaction has room.
const compactionShare = 32

// peak is the weight of the table's rows: at a commit, and at most in the present period and in the one before.
type peak struct {
	Now    int64 `cbor:"now"`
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
	rows, peak atomic.Int64 // of the newest commit
	put        atomic.Int64 // what transactions have added after its runs

	logs atomic.Pointer[journal.Extent] // that the newest commit refers to
}

// adopt takes a commit whose runs have covered some of what was put.
func (s *scales) adopt(m manifest, covered int64) {
	s.rows.Store(m.Peak.Now)
	s.peak.Store(max(m.Peak.Weight, m.Peak.Before))
	s.put.Add(-covered)
}

// weight is not below that of any state since the newest commit's runs.
func (s *scales) weight() int64 { return s.rows.Load() + s.put.Load() }

// committed is the journal's Config.Committed.
func (s *scales) committed() journal.Extent { return *s.logs.Load() }

// reserve is the journal's Config.Reserve.
//
// SPEC: No client's write takes the room for a rewind, which is four times the table's weight and twice its peak.
func (s *scales) reserve(logs journal.Extent) (r journal.Reserve) {
	weight := s.weight()
	r[journal.RoomForDeletions] = 4*weight + 2*max(weight, s.peak.Load())
	r[journal.RoomForExpiry] = r[journal.RoomForDeletions] + weight
	r[journal.RoomForCompaction] = r[journal.RoomForExpiry] + weight
	r[journal.RoomForRows] = r[journal.RoomForCompaction] + compactionRoom(logs)
	r[journal.RoomForContent] = r[journal.RoomForRows] + weight
	return r
}

// FreeAtRefusal estimates how much a holder still has free when the writer refuses content, if the logs have so many bytes.
func (r Report) FreeAtRefusal(k int, logs int64) int64 {
	var s scales
	s.adopt(manifest{Peak: r.peak}, 0)
	return max(0, journal.FreeAtRefusal(k, logs, s.reserve))
}

// compactionRoom is enough to empty any log.
//
// SPEC: The room for compaction is one 32nd of the table's logs, and at least the largest of them.
func compactionRoom(logs journal.Extent) int64 { return max(logs.Largest, logs.All/compactionShare) }

// measureLogs takes the logs of a commit that has just become the newest.
func (e *epoch) measureLogs(h head) {
	mapped, _ := e.store.mappedLogs() // a copy that cannot be read ends the epoch
	var all journal.Extent
	seen := map[uint64]bool{}
	for _, l := range append(mapped, h.Logs...) {
		if !seen[l.Number] {
			seen[l.Number], all = true, all.With(l.bytes())
		}
	}
	e.scales.logs.Store(&all)
}

// bytes is the size of a log before redundancy.
func (l closedLog) bytes() int64 { return int64(l.Size) * int64(l.K) }

// UpdateVital is Update for the few rows that a rewind depends on. It may use all of the reserve.
func (s *Store) UpdateVital(ctx context.Context, change func(table.Tx) error) error {
	e, err := s.writing()
	if err != nil {
		return err
	}
	return e.updateVital(ctx, change)
}

func (e *epoch) updateVital(ctx context.Context, change func(table.Tx) error) error {
	return e.update(ctx, journal.RoomForVital, func(t table.Tx) error {
		if e.ending.Load() { // no later commit would have it
			return errRestarted
		}
		return change(t)
	})
}

// weighRecovered counts the changes that a restart has replayed behind the runs.
func (e *epoch) weighRecovered(h head) {
	local := e.store.local
	unsaved := local.unsaved()
	saved, _ := local.changedWeight(upto(h.Runs)) // a copy that cannot be read ends the epoch
	e.scales.put.Store(saved + unsaved)
	e.scales.adopt(h.manifest, 0)
	e.measureLogs(h)
}
