package archiver

import (
	"context"
	"sync"

	"holdfast/snapshot"
)

// This file lets the walk go on while the unchanged files of a directory are written. Without it, the walk would
// do all the work of an unchanged backup on one core. Only the walk calls these functions.

const (
	// mostUnwritten is how many nodes of a directory may be left for later. It is far below waiting, so that the
	// walk never waits for a place that only it could free.
	mostUnwritten = waiting / 4
	// dirsBeside is how many directories may wait to be written.
	dirsBeside = 8
)

// writeBeside starts the goroutine that writes directories, in a backup that can have unchanged files. Wait returns
// when all that it was given is written.
func (r *archiving) writeBeside(ctx context.Context) (wait func()) {
	hasUnchanged := r.options.Unchanged != nil || r.earlier != nil
	if r.sink == nil || !hasUnchanged {
		return func() {}
	}
	dirs := make(chan *pendingDir, dirsBeside)
	var writer sync.WaitGroup
	writer.Go(func() {
		for d := range dirs {
			d.advance(ctx)
		}
	})
	r.beside = dirs
	return func() {
		r.beside = nil
		close(dirs)
		writer.Wait()
	}
}

// fillLater is fill that leaves the writing to handOver. The caller must not use the slot again.
func (d *pendingDir) fillLater(ctx context.Context, s *slot, n snapshot.Node) {
	if d.run.beside == nil {
		d.fill(ctx, s, n)
		return
	}
	d.hold(s, &n)
	d.mu.Lock()
	s.node, s.keep, s.known, s.onlyQueued = n, true, true, true
	d.mu.Unlock()
	d.unwritten++
	if d.unwritten >= mostUnwritten {
		d.handOver()
	}
}

// handOver has the nodes of fillLater written, and reports whether there were any. The walk calls it before it
// turns to another directory, or waits for a reader.
func (d *pendingDir) handOver() bool {
	if d.unwritten == 0 {
		return false
	}
	d.unwritten = 0
	d.run.beside <- d
	return true
}
