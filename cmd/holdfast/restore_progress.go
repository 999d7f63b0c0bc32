package main

import (
	"context"
	"sync/atomic"

	"holdfast/vault/catalog"
	"holdfast/vault/snapshot"
)

// extent finds out how many files and bytes a restore will pass, so that its progress has an
// end: the snapshot says it of all that is in it, and a part is looked through beside the
// restore. Both are 0 until they are known; stop ends the look and waits for it.
func extent(ctx context.Context, v *catalog.View, snap catalog.Snapshot, sub string, o snapshot.RestoreOptions) (files, bytes func() int64, stop func()) {
	var f, b atomic.Int64
	if sub == "/" && o.Include.Empty() && o.Exclude.Empty() {
		f.Store(snap.Info.Stats.Files)
		b.Store(snap.Info.Stats.Bytes)
		return f.Load, b.Load, func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		if n, size, err := snapshot.Measure(ctx, v, snap.Info.Root, sub, o); err == nil {
			f.Store(n)
			b.Store(size)
		}
	}()
	return f.Load, b.Load, func() { cancel(); <-done }
}
