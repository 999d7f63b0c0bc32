package vault

import (
	"context"
	"errors"
	"slices"

	"holdfast/vault/catalog"
	"holdfast/vault/object"
	"holdfast/vault/snapshot"
)

// lastHeld looks into the last complete snapshot of the source and the checkpoints since, which it
// opens when it is asked. Without a complete one it looks under the machine's other names: a container
// may have a new name each night, and no notes. Failing that, it takes the last carried one, such as an import.
type lastHeld struct {
	*commit
	looked bool
	snaps  []catalog.Snapshot // empty if there is none, or they cannot be read
	source *object.Reader
}

func (l *lastHeld) open(ctx context.Context) {
	l.looked = true
	if l.CheckRead() != nil {
		return
	}
	earlier, err := l.earlier(ctx)
	if n := len(earlier); err == nil && (n == 0 || earlier[n-1].Info.Partial) && l.common.OwnName && !l.common.Within {
		earlier, err = l.earlierUnder(ctx, true)
	}
	if n := len(earlier); err == nil && (n == 0 || earlier[n-1].Info.Partial) {
		var carried []catalog.Snapshot
		carried, err = l.lastCarried(ctx)
		earlier = append(earlier, carried...)
	}
	if err != nil {
		l.Warn("a path holds no files; cannot check now whether it held any in the last snapshot (%v)", err)
	} else if len(earlier) > 0 {
		l.snaps, l.source = earlier, l.Content.Reader(nil)
	}
}

// lastCarried returns the newest complete carried snapshot, if any, that a keep policy counts among this source's.
func (l *lastHeld) lastCarried(ctx context.Context) (last []catalog.Snapshot, err error) {
	source := l.commit.source()
	for _, link := range l.History.Lanes[l.Device()] {
		if link.Entry.Source != source || l.Releases.IsForgotten(link.CID) {
			continue
		}
		snap, err := l.Catalog.Open(ctx, link)
		if err != nil {
			return nil, err
		}
		c := snap.Info.Carried
		if c == nil || snap.Info.Partial || snap.ForAnother() || snap.OriginID() != "" {
			continue
		}
		if last == nil || !c.Time.Time().Before(last[0].Info.Carried.Time.Time()) {
			last = []catalog.Snapshot{snap}
		}
	}
	return last, nil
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
	return slices.ContainsFunc(l.snaps, func(snap catalog.Snapshot) bool { return l.heldIn(ctx, snap.Info, path, emptyOnes) })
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
