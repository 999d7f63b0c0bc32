package archiver

import (
	"context"
	"path/filepath"
	"sync"

	"holdfast/internal/visible"
)

// This file holds the rule for what leaves a backup although it still exists.
//
// SPEC: A backup names each path that its predecessor had, that still exists, and that it now leaves out.

// Drop is such a path. A folder stands for its content.
type Drop struct {
	Path   string // in the snapshot
	Reason string // as in snapshot.Event
}

// Drops names the first ones, and counts all.
type Drops struct {
	First []Drop
	Count int
}

const mostDrops = 100

// Add counts one more.
func (d *Drops) Add(drop Drop) {
	d.Count++
	if len(d.First) < mostDrops {
		d.First = append(d.First, drop)
	}
}

// dropList collects the drops of one pass.
type dropList struct {
	mu                sync.Mutex
	byPattern, others Drops
}

func (l *dropList) add(drop Drop, byPattern bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if byPattern {
		l.byPattern.Add(drop)
	} else {
		l.others.Add(drop)
	}
}

// had reports whether the predecessor has stored a path.
func (r *archiving) had(ctx context.Context, path string) bool {
	return r.traceBefore(ctx, path).Kind != 0
}

// noteDrop is told of each path that another rule than a pattern leaves out.
func (r *archiving) noteDrop(ctx context.Context, path, reason string) {
	if r.had(ctx, path) {
		r.notes.drops.add(Drop{path, reason}, false)
	}
}

// noteNewLink is told of each link that is stored. If it stands in the place of a file or a folder, their content has
// left the backup, unless the link leads to where that has it.
func (r *archiving) noteNewLink(ctx context.Context, v *visit, target string) {
	if kind := r.traceBefore(ctx, v.path()).Kind; kind != TraceFile && kind != TraceFolder {
		return
	}
	if _, isCovered := r.covers(filepath.Join(v.in.Path(), v.name)); !isCovered {
		r.notes.drops.add(Drop{v.path(), "it has become a link to " + visible.Name(target) + ", and only the link is stored"}, false)
	}
}
