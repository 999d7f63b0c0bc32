package backupcmd

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/prose"
	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/backuprun"
)

// currentFiles are those that a backup is reading.
type currentFiles struct {
	mu    sync.Mutex
	paths map[string]time.Time     // since when
	took  map[string]time.Duration // of those that were read; nil unless -vv asks for it
}

func (c *currentFiles) note(e snapshot.Event) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if since, ok := c.paths[e.Path]; ok && e.Action == snapshot.Done && c.took != nil {
		c.took[e.Path] = time.Since(since)
	}
	if e.Action == snapshot.Started {
		c.paths[e.Path] = time.Now()
	} else {
		delete(c.paths, e.Path)
	}
}

func (c *currentFiles) list() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return prose.ListOf(slices.Sorted(maps.Keys(c.paths)))
}

// followFiles has the backup report the files that it reads, and with -vv those that it excludes or finds
// unchanged. Only a dry run reports changes here: changesSince lists those of a backup.
func followFiles(a *cli.App, b *backuprun.Backup, dryRun bool) *currentFiles {
	current := &currentFiles{paths: map[string]time.Time{}}
	if a.Verbose >= 2 {
		current.took = map[string]time.Duration{}
	}
	if a.JSON && (!a.Quiet || a.Verbose >= 2) {
		b.Archive.Progress = func(e snapshot.Event) {
			current.note(e)
			if e.Action == snapshot.Compared && (dryRun || e.Change == snapshot.ChangeNone) {
				snaps.TellItem(a, e.Path, snaps.ItemMessage{Action: string(e.Change), DataSize: &e.Size})
			}
			if e.Action == snapshot.Excluded && a.Verbose >= 2 {
				a.Emit(excludedOf(e))
			}
		}
	}
	return current
}

// changesSince returns restic's counts of changes since the previous snapshot, or nil, and lists the items
// for -vv. The comparison fetches folders again, so it is made only if it was asked for.
func changesSince(ctx context.Context, a *cli.App, s *vault.Session, r backuprun.Result, read *currentFiles) *snapshot.Changes {
	needsCounts := a.IsResticJSON() && r.Snapshot.Changes == nil
	if a.Verbose < 2 && !needsCounts {
		return r.Snapshot.Changes
	}
	added, changed := map[snapshot.Type]int64{}, map[snapshot.Type]int64{}
	err := backuprun.SincePrevious(ctx, s, r, func(path string, n *snapshot.Node, existed bool) {
		count, action := added, "new"
		if existed {
			count, action = changed, "modified"
		}
		count[n.Type]++
		snaps.TellItem(a, path, snaps.ItemMessage{Action: action, DataSize: &n.Size, Duration: read.took[path].Seconds()})
	})
	all := r.Snapshot.Stats
	if err != nil { // as for a first backup
		if r.Snapshot.Changes != nil {
			a.Warn("not all changed files are listed: the comparison with the previous snapshot failed: %v", err)
		} else if s.Replica.CheckRead() == nil {
			a.Warn("all files are counted as new: the comparison with the previous snapshot failed: %v", err)
		}
		added, changed = map[snapshot.Type]int64{snapshot.File: all.Files, snapshot.Dir: all.Dirs}, nil
	}
	if !a.LikeRestic() || r.Snapshot.Changes != nil {
		return r.Snapshot.Changes
	}
	counts := func(t snapshot.Type, total int64) snapshot.ChangeCounts {
		return snapshot.ChangeCounts{New: added[t], Modified: changed[t], Unchanged: total - added[t] - changed[t]}
	}
	return &snapshot.Changes{Files: counts(snapshot.File, all.Files), Dirs: counts(snapshot.Dir, all.Dirs)}
}

// tellScanned reports the end of the scan, for -vv with restic's JSON.
func tellScanned(a *cli.App, stats snapshot.Stats, took time.Duration) {
	if tellsScanned(a) {
		a.Emit(scanFinishedMessage{Action: "scan_finished", Duration: took.Seconds(), DataSize: stats.Bytes, TotalFiles: stats.Files})
	}
}

func tellsScanned(a *cli.App) bool { return a.IsResticJSON() && a.Verbose >= 2 }
