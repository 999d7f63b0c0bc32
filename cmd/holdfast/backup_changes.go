package main

import (
	"context"
	"time"

	"holdfast/vault"
	"holdfast/vault/snapshot"
)

// changesFields adds restic's counts of changes, if they are known.
func changesFields(fields map[string]any, c *snapshot.Changes) {
	if c == nil {
		return
	}
	for name, n := range map[string]snapshot.ChangeCounts{"files": c.Files, "dirs": c.Dirs} {
		fields[name+"_new"], fields[name+"_changed"], fields[name+"_unmodified"] = n.New, n.Modified, n.Unchanged
	}
}

// compareDryRun has a dry run count changes for restic's JSON. A dry run needs no vault, so a failure
// costs only the counts. Done is for after the walk.
func (a *app) compareDryRun(ctx context.Context, b vault.Backup, o *snapshot.ArchiveOptions) (done func()) {
	if !a.json || !b.CountChanges || a.checkOnly {
		return func() {}
	}
	warn := func(err error) {
		if err != nil {
			a.warn("changes are not counted: the previous snapshot cannot be read: %v", err)
		}
	}
	s, _, err := a.syncedToRead(ctx)
	if err != nil {
		return func() { warn(err) }
	}
	previous, closeTree, err := s.OpenPrevious(ctx, b)
	if err != nil {
		s.Close()
		return func() { warn(err) }
	}
	o.Compare = previous
	return func() {
		warn(previous.Err())
		closeTree()
		s.Close()
	}
}

// tellScanned reports the end of the scan, for -vv with restic's JSON.
func (a *app) tellScanned(stats snapshot.Stats, took time.Duration) {
	if a.json && a.verbose >= 2 && a.likeRestic() {
		a.emit(map[string]any{
			"message_type": "verbose_status", "action": "scan_finished", "item": "",
			"duration": took.Seconds(), "data_size": stats.Bytes, "total_files": stats.Files,
		})
	}
}
