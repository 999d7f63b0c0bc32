package main

import (
	"context"
	"maps"
	"slices"
	"sync"

	"holdfast/vault"
	"holdfast/vault/snapshot"
)

// currentFiles are those that a backup is reading.
type currentFiles struct {
	mu    sync.Mutex
	paths map[string]bool
}

func (c *currentFiles) note(e snapshot.Event) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e.Action == snapshot.Started {
		c.paths[e.Path] = true
	} else {
		delete(c.paths, e.Path)
	}
}

func (c *currentFiles) list() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return listOf(slices.Sorted(maps.Keys(c.paths)))
}

// followFiles has the backup report the files that it reads, and with -vv those that it excludes.
func (a *app) followFiles(b *vault.Backup) *currentFiles {
	current := &currentFiles{paths: map[string]bool{}}
	if a.json && (!a.quiet || a.verbose >= 2) {
		b.Archive.Progress = func(e snapshot.Event) {
			current.note(e)
			if e.Action == snapshot.Excluded && a.verbose >= 2 {
				fields := map[string]any{"message_type": "excluded_item", "item": e.Path}
				pathField(fields, e.Path)
				a.emit(fields)
			}
		}
	}
	return current
}

// tellItem names one file or folder, for -vv.
func (a *app) tellItem(action, path, sizeField string, size int64) {
	switch {
	case a.verbose < 2:
	case a.json:
		fields := map[string]any{"message_type": "verbose_status", "action": action, "item": path, sizeField: size}
		pathField(fields, path)
		a.emit(fields)
	default:
		a.printf("%-9s  %s\n", action, fileName(path))
	}
}

// resticSummary returns the fields of restic's summary that holdfast's lacks. The comparison with
// the previous snapshot fetches folders again, so it is made only if it was asked for.
func (a *app) resticSummary(ctx context.Context, s *vault.Session, b vault.Backup, r vault.Result) map[string]any {
	fields := map[string]any{
		"dry_run": false, "files_unmodified": b.Archive.Counters.Skipped.Load(),
		"data_blobs": b.Count.DataChunks.Load(), "tree_blobs": b.Count.TreeChunks.Load(),
	}
	if a.verbose < 2 && (!a.likeRestic() || !a.json) {
		return fields
	}
	added, changed := map[snapshot.Type]int64{}, map[snapshot.Type]int64{}
	err := s.SincePrevious(ctx, r, func(path string, n *snapshot.Node, existed bool) {
		count, action := added, "new"
		if existed {
			count, action = changed, "modified"
		}
		count[n.Type]++
		a.tellItem(action, path, "data_size", n.Size)
	})
	all := r.Snapshot.Stats
	if err != nil { // as for a first backup
		if s.CheckRead() == nil {
			a.warn("all files are counted as new: the comparison with the previous snapshot failed: %v", err)
		}
		added, changed = map[snapshot.Type]int64{snapshot.File: all.Files, snapshot.Dir: all.Dirs}, nil
	}
	if a.likeRestic() {
		for t, total := range map[snapshot.Type]int64{snapshot.File: all.Files, snapshot.Dir: all.Dirs} {
			name := string(t) + "s_"
			fields[name+"new"], fields[name+"changed"], fields[name+"unmodified"] = added[t], changed[t], total-added[t]-changed[t]
		}
	}
	return fields
}
