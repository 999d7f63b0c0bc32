package vault

import (
	"context"
	"slices"
	"time"

	"holdfast/internal/vault/loss"
	"holdfast/vault/catalog"
	"holdfast/vault/history"
	"holdfast/vault/releases"
	"holdfast/vault/snapshot"
)

// This file holds how a census learns from earlier snapshots what its notes lack.

// longestWalk is how long a backup reads another device's snapshot.
const longestWalk = 15 * time.Minute

// readLast takes the open losses from the predecessor, and counts its files where the notes name no snapshot that is left.
func (n *census) readLast(ctx context.Context) error {
	last, err := n.Catalog.Predecessor(ctx, n.common, n.source())
	if err != nil {
		return err
	}
	if last.Closed == nil {
		n.note.Losses, n.note.Emptied = last.Info.Losses, last.Info.Emptied
	}
	accepted, err := n.Catalog.Acceptance(ctx, n.Device(), n.source())
	if err != nil {
		return err
	}
	n.accepted = accepted
	if last.Open && (!n.isOwn(last) || last.Info.Carried != nil && last.Info.Carried.Height == 0) {
		if compare, err := n.takeOver(ctx, last); !compare {
			return err
		}
	}
	stale := map[string][]int{} // parts, by the snapshot that has their state; "" is the last
	for i := range n.note.Parts {
		if p := &n.note.Parts[i]; p.Tracker.Time == 0 || !n.ownSnapshot(p.Before).Link.CID.Defined() {
			emptied, _ := n.emptiedLoss(*p)
			p.Before, p.Tracker = "", loss.Tracker{}
			stale[emptied.Before] = append(stale[emptied.Before], i)
		}
	}
	for id, parts := range stale {
		if id != "" {
			err = n.recountVersion(ctx, last, id, parts)
		} else {
			err = n.replay(ctx, last, parts)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (n *census) isOwn(s catalog.Snapshot) bool {
	return s.Link.Entry.Lane == n.Device() && s.Link.Entry.Source == n.source()
}

// takeOver begins a source after a predecessor, and reports whether to compare with that. A device in use goes on
// telling of its own losses, so only those of a revoked one are inherited, and those that a move has carried.
func (n *census) takeOver(ctx context.Context, last catalog.Snapshot) (compare bool, err error) {
	e := last.Link.Entry
	accepted, err := n.Catalog.Acceptance(ctx, e.Lane, e.Source)
	n.taken, n.note.Losses = &last.Info, nil
	if n.History.Revoked[e.Lane] || n.isOwn(last) {
		n.note.Losses = accepted.Open(last.Info.Losses)
	}
	return err == nil && !accepted.Always, err
}

// replay counts the last snapshot, and first an earlier one, which tells what is settled. After a loss that is the one
// before it: bringing that back is no further loss.
func (n *census) replay(ctx context.Context, last catalog.Snapshot, parts []int) error {
	earlier := n.weekBefore(last)
	if all := last.Info.Losses; len(all) > 0 && !all[0].Emptied {
		earlier = all[0].Before
	}
	if earlier != "" {
		_ = n.recountVersion(ctx, last, earlier, parts) // without it all files count as settled
	}
	return n.recount(ctx, last, parts)
}

// weekBefore returns the ID of the newest snapshot of a source that is a week older than its last, or else of the oldest.
func (n *census) weekBefore(last catalog.Snapshot) (id string) {
	for _, l := range n.History.Lanes[last.Link.Entry.Lane] {
		isEarlier := l.IsSnapshot() && l.Entry.Source == last.Link.Entry.Source && l.Entry.Height < last.Link.Entry.Height
		if isEarlier && !n.Releases.IsForgotten(l.CID) && (id == "" || releases.MadeAt(last.Link).Sub(releases.MadeAt(l)) >= loss.Settled) {
			id = l.CID.Hex()
		}
	}
	return id
}

// recountVersion is recount for the snapshot that a loss of another one names.
func (n *census) recountVersion(ctx context.Context, of catalog.Snapshot, id string, parts []int) error {
	from, err := n.Catalog.VersionOf(ctx, of.Link.Entry.Lane, of.Link.Entry.Source, id)
	if err != nil {
		return err
	}
	return n.recount(ctx, from, parts)
}

// emptiedLoss returns the loss of a part that was emptied in the last snapshot.
func (n *census) emptiedLoss(p censusPart) (snapshot.Loss, bool) {
	if i := slices.IndexFunc(n.note.Losses, func(l snapshot.Loss) bool { return l.Emptied && string(l.Path) == string(p.Path) }); i >= 0 {
		return n.note.Losses[i], true
	}
	return snapshot.Loss{}, false
}

// recount gives some parts the state that they have in a snapshot, if that is Open.
func (n *census) recount(ctx context.Context, from catalog.Snapshot, parts []int) error {
	if !from.Open {
		return nil
	}
	id := from.ID() // by which it is found from another source
	if n.isOwn(from) {
		id = from.Original()
	}
	n.beginLooks(from.Info.Started())
	if err := n.countIn(ctx, from); err != nil {
		return err
	}
	for _, i := range parts {
		n.note.Parts[i].Before = id
		n.looks[i].Finish()
		n.looks[i].Forgive()
		n.note.Parts[i].Tracker = *n.looks[i].Clone()
	}
	return nil
}

// countIn counts the files of an earlier snapshot, unless that was made by other rules: what these leave out is no loss.
func (n *census) countIn(ctx context.Context, last catalog.Snapshot) error {
	if n.job.Stream != nil {
		n.addStream(last.Info.Stats.Bytes)
		return nil
	}
	if n.taken == nil && n.hasNewRules() {
		return nil
	}
	ctx, cancel := n.limitWalk(ctx, last)
	defer cancel()
	trees, err := n.treesOf(ctx, last)
	if err != nil {
		return err
	}
	defer trees.Close()
	return snapshot.Walk(ctx, trees, last.Info.Root, "/", func(path string, node *snapshot.Node) error {
		if node.Type == snapshot.File {
			n.add(path, node)
		}
		return nil
	})
}

// openTrees is the directories of a snapshot, opened for reading.
type openTrees interface {
	snapshot.Source
	Close()
}

// treesOf opens the directories of a snapshot. This machine may lack the index parts of another device's.
func (s *Session) treesOf(ctx context.Context, snap catalog.Snapshot) (openTrees, error) {
	if snap.Link.Entry.Lane == s.Device() {
		return s.Content.TreeReader(ctx, []history.Link{snap.Link}), nil
	}
	stored, err := s.Content.Open(ctx, snap.Link, nil)
	if err != nil {
		return nil, err
	}
	return stored, nil
}

// limitWalk keeps a thief's endless tree from holding up a backup.
func (s *Session) limitWalk(ctx context.Context, snap catalog.Snapshot) (context.Context, context.CancelFunc) {
	if snap.Link.Entry.Lane == s.Device() {
		return ctx, func() {}
	}
	return context.WithTimeout(ctx, longestWalk)
}
