package backuprun

import (
	"context"
	"errors"
	"slices"

	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

// lastHeld looks into the last complete snapshot of the source and the checkpoints since, which it
// opens when it is asked. Without a complete one it looks under the machine's other names: a container
// may have a new name each night, and no notes. Failing that, it takes the predecessor, such as an import.
type lastHeld struct {
	*pathNotes
	looked bool
	snaps  []catalog.Snapshot // empty if there is none, or they cannot be read
	source openTrees
}

func (l *lastHeld) open(ctx context.Context) {
	l.looked = true
	if l.CheckRead() != nil {
		return
	}
	earlier, err := l.earlier(ctx, false)
	if n := len(earlier); err == nil && (n == 0 || earlier[n-1].Info.Partial) && l.common.OwnName && !l.common.Within {
		earlier, err = l.earlier(ctx, true)
	}
	if n := len(earlier); err == nil && (n == 0 || earlier[n-1].Info.Partial) {
		var last catalog.Snapshot
		if last, err = l.catalog().Predecessor(ctx, l.common, l.pathNotes.source()); last.Open {
			earlier = append(earlier, last)
		}
	}
	if err == nil && len(earlier) > 0 {
		l.source, err = l.treesOf(ctx, earlier[len(earlier)-1])
	}
	if err != nil {
		l.Warn("a path holds no files; cannot check now whether it held any in the last snapshot (%v)", err)
	} else {
		l.snaps = earlier
	}
}

func (l *lastHeld) close() {
	if l.source != nil {
		l.source.Close()
	}
}

// held reports whether there is a file at the path, or below; unless empty ones count, one
// with a size. False if that cannot be read.
func (l *lastHeld) held(ctx context.Context, path string, emptyOnes bool) bool {
	if !l.looked {
		l.open(ctx)
	}
	return slices.ContainsFunc(l.snaps, func(snap catalog.Snapshot) bool {
		ctx, cancel := l.limitWalk(ctx, snap)
		defer cancel()
		return l.heldIn(ctx, snap.Info, path, emptyOnes)
	})
}

func (l *lastHeld) heldIn(ctx context.Context, info snapshot.Snapshot, path string, emptyOnes bool) bool {
	if slices.ContainsFunc(info.Emptied, func(p []byte) bool { return string(p) == path }) {
		return true
	}
	found := false
	at, _ := info.Locate(ctx, l.source, snapshot.PathIn(path)) // the walk meets the same error
	err := snapshot.Walk(ctx, l.source, info.Root, at, func(_ string, n *snapshot.Node) error {
		if n.Type == snapshot.File && (emptyOnes || n.Size > 0) {
			found = true
			return errFound
		}
		return nil
	})
	if err != nil && !found && !errors.Is(err, snapshot.ErrNotFound) {
		l.Warn("%s holds no files; cannot check now whether it held any in the last snapshot (%v)", path, err)
	}
	return found
}

var errFound = errors.New("found")
