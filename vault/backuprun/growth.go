package backuprun

import (
	"sync/atomic"

	"holdfast/vault/object"
)

// growth is what a run has stored, and when that is enough for a checkpoint.
type growth struct {
	limit int64
	worth int64         // so much is worth a last checkpoint
	due   chan struct{} // has room for one: a checkpoint is due

	bytes, chunks  atomic.Int64 // stored in all
	cut, cutChunks atomic.Int64 // of it, in checkpoints that are begun
	kept           atomic.Int64 // of it, in checkpoints that are final
	read           int64        // plaintext read before the last checkpoint; for the checkpointer
}

func newGrowth(b Backup) *growth {
	return &growth{limit: b.CheckpointBytes, worth: b.KeepBytes, due: make(chan struct{}, 1)}
}

// checkpointChunks bounds the memory that a commit takes for its index, where files
// are small.
const checkpointChunks = 1 << 17

// add is told of each new chunk.
func (g *growth) add(stored int) {
	g.bytes.Add(int64(stored))
	g.chunks.Add(1)
	if !g.full() {
		return
	}
	select {
	case g.due <- struct{}{}:
	default:
	}
}

// begin notes that a checkpoint was cut off.
func (g *growth) begin(s object.Stats) {
	g.cut.Store(s.Stored)
	g.cutChunks.Store(s.Chunks)
	g.read = s.Read
}

func (g *growth) full() bool {
	return g.bytes.Load()-g.cut.Load() >= g.limit || g.chunks.Load()-g.cutChunks.Load() >= checkpointChunks
}

// unkept is how much would be stored again if the run ended now.
func (g *growth) unkept() int64 { return g.bytes.Load() - g.kept.Load() }

func (g *growth) worthKeeping() bool { return g.unkept() >= g.worth }
