package upkeep

import (
	"sync/atomic"

	"holdfast/node/repair"
)

// counters counts what a steward has done since the node was started.
type counters struct {
	rebuilt, moved, failed, bytes, dropped, completed atomic.Int64
}

// take counts what became of a job.
func (d *counters) take(r repair.Result) {
	d.rebuilt.Add(int64(r.Rows))
	d.completed.Add(int64(r.Completed))
	if r.Move {
		d.moved.Add(int64(r.Rows))
	}
	if r.Err != nil {
		d.failed.Add(1)
	}
}

// carried counts bytes.
func (d *counters) carried(read, written int64) { d.bytes.Add(read + written) }

// status says it.
func (d *counters) status() RepairStatus {
	return RepairStatus{Rebuilt: d.rebuilt.Load(), Moved: d.moved.Load(), Failed: d.failed.Load(), Bytes: d.bytes.Load(), Dropped: d.dropped.Load(), Completed: d.completed.Load()}
}

// CountDropped counts a shard that this node gave up because another node holds it.
func (w *Steward) CountDropped() { w.counters.dropped.Add(1) }

// RepairStatus is what this node does as a steward, for all its vaults.
type RepairStatus struct {
	Queue     int64   `json:"queue"`          // segments that it is to repair
	Active    int64   `json:"active"`         // of these, are being worked on
	Oldest    float64 `json:"oldest_seconds"` // how long the first of them has waited
	Rebuilt   int64   `json:"rebuilt"`        // shards rebuilt or moved since the start, and recorded by a quorum
	Completed int64   `json:"completed"`      // of these, those that no node had ever held: their commits were incomplete
	Moved     int64   `json:"moved"`          // of these, were copied from holders that leave
	Failed    int64   `json:"failed"`         // times that a segment was put off since the start
	Dropped   int64   `json:"dropped"`        // shards that this node let go of since the start because others hold them now
	Bytes     int64   `json:"bytes"`          // read and written for it since the start
	IllCoded  int64   `json:"ill_coded"`      // segments that their writer has coded wrongly: nothing is done about them
}
