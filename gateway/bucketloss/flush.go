package bucketloss

import (
	"context"
	"time"
)

// This file keeps the watch's own rows from trailing a commit. Readers would take them for a client's uncommitted writes.

// flushTime is how long a commit waits for a look, which may have to list a large bucket.
const flushTime = 10 * time.Second

// Flush has Run look and save now, so that the writes so far cause no later transaction. If that takes
// longer than flushTime, Flush returns and the look goes on.
//
// SPEC: Before the commit that `offsite run` asks for, the writer looks and saves its rows.
func (w *Watch) Flush(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, flushTime)
	defer cancel()
	_ = w.flushes.TriggerWait(ctx) // the commit has the clients' writes either way
}

// flush returns no error, since the next look repeats what has failed.
func (w *Watch) flush(ctx context.Context) error {
	if inEvent := w.lookAndSaveAll(ctx); inEvent {
		select {
		case <-ctx.Done():
		case <-time.After(time.Second): // an earlier look could end a loss that still goes on
			w.lookAndSaveAll(ctx)
		}
	}
	return nil
}

func (w *Watch) lookAndSaveAll(ctx context.Context) (inEvent bool) {
	if w.store.State().Stale {
		return false
	}
	w.lock()
	defer w.mu.Unlock()
	if w.look(ctx, w.store.AwaitEarlier(ctx)) != nil || w.save(ctx, true) != nil {
		return false
	}
	for _, b := range w.buckets {
		inEvent = inEvent || b.Tracker.InEvent()
	}
	return inEvent
}
