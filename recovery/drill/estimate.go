package drill

import (
	"context"
	"slices"
	"time"

	"holdfast/snapshot"
)

// estimate returns how long a restore of all sources would take on a new machine. A drill that read
// everything has measured it. A sample pays a round trip for each file and a restore does not, so its
// pace says little: the time for the ledger and the folders is added to that for all bytes at the
// pace of a short sequential read.
func (r *reading) estimate(ctx context.Context, sources []source) time.Duration {
	took := time.Since(r.begun)
	total := r.unsampled
	for _, size := range r.sizes {
		total += size
	}
	if r.sampled >= total {
		return took
	}
	largest := sources[slices.Index(r.sizes, slices.Max(r.sizes))]
	bytes, spent := r.probe(ctx, largest)
	return took - r.sampling + scale(spent, total, bytes)
}

// scale returns the time for total bytes, if part of them took spent.
func scale(spent time.Duration, total, part int64) time.Duration {
	const century = 100 * 365 * 24 * time.Hour
	return time.Duration(min(float64(spent)*float64(total)/float64(max(part, 1)), float64(century)))
}

// probe reads the first files of a source with a new reader. What it cannot read fails the drill.
func (r *reading) probe(ctx context.Context, s source) (bytes int64, spent time.Duration) {
	ctx, enough := context.WithCancel(ctx)
	defer enough()
	var count snapshot.Counters
	watch := stopwatch{begun: time.Now(), enough: enough}
	v, err := r.open(ctx, s)
	if err == nil {
		defer v.Close()
		err = r.discard(ctx, v, everyFile(v), &count, func() { watch.lap(count.Bytes.Load()) })
	}
	if err != nil && ctx.Err() == nil {
		r.fail(s.Snapshot, "/", err)
	}
	return watch.stop()
}
