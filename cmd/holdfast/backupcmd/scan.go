package backupcmd

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/progress"
	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/vault/backuprun"
)

// scan finds the end of a backup's progress bar. It takes the totals of the previous snapshot. Only if there is none, or
// the backup has outgrown them, does it walk the sources beside the backup.
type scan struct {
	done     *snapshot.Counters             // the backup's
	estimate atomic.Pointer[snapshot.Stats] // nil while the totals are not known
	measured atomic.Pointer[snapshot.Stats] // nil until a walk is through

	stop func() // ends the walk and waits for it
}

// startScan sets b.Expects. The backup must have its Counters.
func startScan(ctx context.Context, a *cli.App, b *backuprun.Backup) *scan {
	s := &scan{done: b.Archive.Counters, stop: func() {}}
	if b.Stream != nil || a.Quiet || a.NoScan {
		return s
	}
	reading := make(chan struct{})
	begun := sync.OnceFunc(func() { close(reading) })
	b.Expects = func(last snapshot.Stats) {
		if last.Files > 0 && !tellsScanned(a) {
			s.estimate.Store(&last)
		}
		begun()
	}
	archiver, paths := &archiver.Archiver{Options: b.Archive}, b.Paths
	archiver.Options.Counters, archiver.Options.Progress = nil, nil
	ctx, cancel := context.WithCancel(ctx)
	var walking sync.WaitGroup
	walking.Go(func() {
		if !s.awaitNeed(ctx, reading, patience(a)) {
			return
		}
		start := time.Now()
		if _, stats, _, err := archiver.Paths(ctx, paths); err == nil {
			tellScanned(a, stats, time.Since(start))
			s.measured.Store(&stats)
		}
	})
	s.stop = func() { cancel(); walking.Wait() }
	return s
}

// awaitNeed looks at intervals, once the backup reads, until the totals are missing. It reports false if ctx ends first.
func (s *scan) awaitNeed(ctx context.Context, reading <-chan struct{}, interval time.Duration) bool {
	looks := time.NewTicker(interval)
	defer looks.Stop()
	select {
	case <-reading:
	case <-ctx.Done():
		return false
	}
	for {
		select {
		case <-looks.C:
		case <-ctx.Done():
			return false
		}
		if s.totals().Files == 0 {
			return true
		}
	}
}

// totals are zero while they are not known. An estimate grows with the backup, by up to a twentieth.
func (s *scan) totals() snapshot.Stats {
	if measured := s.measured.Load(); measured != nil {
		return *measured
	}
	last := s.estimate.Load()
	if last == nil {
		return snapshot.Stats{}
	}
	const slack = 20
	files, bytes := s.done.Files.Load(), s.done.Passed()
	if files-last.Files > last.Files/slack || bytes-last.Bytes > last.Bytes/slack {
		return snapshot.Stats{}
	}
	return snapshot.Stats{Files: max(last.Files, files), Bytes: max(last.Bytes, bytes)}
}

func (s *scan) bytes() int64 { return s.totals().Bytes }
func (s *scan) files() int64 { return s.totals().Files }

// patience is how long a backup runs before a separate walk counts its files. That is a second on a terminal and
// with JSON. In a pipe, that walk begins before the first line of progress is due.
func patience(a *cli.App) time.Duration {
	if a.JSON || cli.Terminal(a.Err) {
		return time.Second
	}
	return progress.PipeEvery / 2
}
