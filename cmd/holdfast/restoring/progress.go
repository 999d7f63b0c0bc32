package restoring

import (
	"cmp"
	"context"
	"sync/atomic"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/progress"
	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/vault/catalog"
	"holdfast/vault/restore"
)

// acrossHosts lets the progress of one snapshot count from those before it, to the end of all.
type acrossHosts struct {
	files, bytes         int64 // of all snapshots; 0 if patterns choose among them
	filesDone, bytesDone int64 // of those before
}

func (h *acrossHosts) expect(all []catalog.Snapshot, o restorer.Options) {
	if !o.Include.Empty() || !o.Exclude.Empty() {
		return
	}
	for _, snap := range all {
		h.files += snap.Info.Stats.Files
		h.bytes += snap.Info.Stats.Bytes
	}
}

// pass notes the end of a snapshot.
func (h *acrossHosts) pass(snap catalog.Snapshot) {
	if h.bytes > 0 {
		h.filesDone += snap.Info.Stats.Files
		h.bytesDone += snap.Info.Stats.Bytes
	}
}

// showProgress shows what a pass counts, until stop is called.
func (r *Restoring) showProgress(ctx context.Context, p restore.Pass) (stop func()) {
	if r.Verbose > 1 && !r.JSON { // bars would be drawn over the names
		return func() {}
	}
	o, all := p.Options, r.progress
	if o.First != nil { // an early pass has an end of its own
		all = acrossHosts{}
	}
	files, bytes, measured := extent(ctx, p.Data, p.Snapshot, p.Path, o)
	done := func() int64 { return all.bytesDone + o.Counters.Passed() }
	bars := progress.Start(ctx, r.App, []progress.Stage{{Name: "fetch", Done: done, Total: func() int64 { return cmp.Or(all.bytes, bytes()) }}}, func(m messages.Status) cli.Message {
		return messages.RestoreStatus{
			Status: m, FilesRestored: all.filesDone + o.Counters.Files.Load(), TotalFiles: cmp.Or(all.files, files()),
			BytesRestored: done() - o.Counters.SkippedBytes.Load(), FilesSkipped: o.Counters.Skipped.Load(), BytesSkipped: o.Counters.SkippedBytes.Load(),
		}
	})
	bars.Over(r.network, r.standing.Silent...)
	return func() { bars.Close(); measured() }
}

// extent finds out how many files and bytes a restore will pass, so that its progress has an
// end: the snapshot says it of all that is in it, and a part is looked through beside the
// restore. Both are 0 until they are known; stop ends the look and waits for it.
func extent(ctx context.Context, v snapshot.Source, snap catalog.Snapshot, sub string, o restorer.Options) (files, bytes func() int64, stop func()) {
	var f, b atomic.Int64
	if sub == "/" && o.Include.Empty() && o.Exclude.Empty() && o.First == nil {
		f.Store(snap.Info.Stats.Files)
		b.Store(snap.Info.Stats.Bytes)
		return f.Load, b.Load, func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		if n, size, err := restorer.Measure(ctx, v, snap.Info.Root, sub, o); err == nil {
			f.Store(n)
			b.Store(size)
		}
	}()
	return f.Load, b.Load, func() { cancel(); <-done }
}
