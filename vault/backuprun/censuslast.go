package backuprun

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"holdfast/snapshot"
	"holdfast/snapshot/loss"
	"holdfast/vault/catalog"
	"holdfast/vault/replica/history"
	"holdfast/vault/replica/releases"
)

// This file holds how a census learns from earlier snapshots what its notes lack.

// longestWalk is how long a backup reads another device's snapshot.
const longestWalk = 15 * time.Minute

// readLast takes the open losses from the predecessor, and counts its files where the notes name no snapshot that is left.
func (n *census) readLast(ctx context.Context, hasNotes bool) error {
	last, err := n.catalog().Predecessor(ctx, n.common, n.source())
	if err != nil {
		return err
	}
	if last.Closed == nil {
		n.note.Losses, n.note.Returned, n.note.Emptied = last.Info.Losses, last.Info.Returned, last.Info.Emptied
	}
	if n.isOwn(last) {
		n.regained = slices.Clone(last.Info.Regained)
	}
	accepted, err := n.catalog().Acceptance(ctx, n.Device(), n.source())
	if err != nil {
		return err
	}
	n.accepted = accepted
	compare := true
	isCopy := last.Info.Carried != nil && last.Info.Carried.Height == 0
	if begins := isCopy || !n.isOwn(last); begins && last.Open {
		compare, err = n.takeOver(ctx, last)
	}
	err = errors.Join(err, n.inherit(ctx, n.isOwn(last)))
	if !compare {
		n.forgetStates()
	}
	if err != nil || !compare {
		return err
	}
	for id, parts := range n.staleParts() {
		switch {
		case id != "":
			err = n.recountVersion(ctx, last, id, parts)
		case last.Link.CID.Defined():
			err = n.replay(ctx, last, parts)
		case hasNotes:
			err = n.recountHandedOn(ctx, parts, hasNotes)
		default:
			err = errors.Join(n.recountRelated(ctx, parts), n.recountHandedOn(ctx, parts, hasNotes))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// staleParts empties the parts that have to be counted again. It returns them by the snapshot that has their state; "" is the last.
func (n *census) staleParts() map[string][]int {
	stale := map[string][]int{}
	for i := range n.note.Parts {
		p := &n.note.Parts[i]
		switch emptied, _ := n.note.emptiedLoss(*p); {
		case n.thin[i]:
			stale[p.Before] = append(stale[p.Before], i)
		case p.Tracker.Time == 0 || p.Tracker.IsCrowded() || !n.ownSnapshot(p.Before).Link.CID.Defined():
			stale[emptied.Before] = append(stale[emptied.Before], i)
		default:
			continue
		}
		p.Before, p.Tracker = "", loss.Tracker{}
	}
	return stale
}

// recountRelated counts the newest snapshot that has some of the paths. It is for new paths on a machine that has lost its notes.
func (n *census) recountRelated(ctx context.Context, parts []int) error {
	for _, snap := range n.related(ctx) {
		isSameJob := n.note.Name != "" && jobName(snap.Info.Tags) == n.note.Name
		if !snap.Info.Partial && (isSameJob || n.isRecent(snap.When())) {
			return n.recount(ctx, snap, parts)
		}
	}
	return nil
}

func (n *census) isOwn(s catalog.Snapshot) bool {
	return s.Link.Entry.Lane == n.Device() && s.Link.Entry.Source == n.source()
}

// takeOver begins a source after a predecessor, and reports whether to compare with that. It keeps only the losses
// that a move has carried: a device in use goes on telling of its own, and inherit takes those of a revoked one.
func (n *census) takeOver(ctx context.Context, last catalog.Snapshot) (compare bool, err error) {
	e := last.Link.Entry
	accepted, err := n.catalog().Acceptance(ctx, e.Lane, e.Source)
	n.note.Losses, n.note.Returned = nil, nil
	if n.isOwn(last) {
		n.note.Losses = accepted.Open(last.Info.Losses)
	}
	return err == nil && !accepted.Always, err
}

// inherit puts the open losses of the revoked devices that this one succeeds before its own.
func (n *census) inherit(ctx context.Context, hasBackedUp bool) error {
	inherited, err := n.catalog().LossesToInherit(ctx, n.common)
	inherited = slices.DeleteFunc(inherited, func(l snapshot.Loss) bool { return slices.ContainsFunc(n.note.Losses, l.Is) })
	for i, l := range inherited {
		if hasBackedUp { // this source compares with its own state, so it would not find an emptied path's loss again
			inherited[i] = l.Lasting()
		}
	}
	if hasBackedUp && len(inherited) > 0 { // its parts are counted again, so that bringing the files back is no further loss
		n.inheritedBefore = inherited[0].Before
		n.forgetStates()
	}
	n.note.Losses = append(inherited, n.note.Losses...)
	return err
}

// replay counts the last snapshot, and first an earlier one, which tells what is settled. After a loss that is the one
// before it: bringing that back is no further loss.
func (n *census) replay(ctx context.Context, last catalog.Snapshot, parts []int) error {
	earlier := n.weekBefore(last)
	if all := last.Info.Losses; len(all) > 0 && !all[0].Emptied {
		earlier = all[0].Before
	}
	earlier = cmp.Or(n.inheritedBefore, earlier)
	if earlier != "" {
		_ = n.recountVersion(ctx, last, earlier, parts) // without it all files count as settled
	}
	return n.recount(ctx, last, parts)
}

// weekBefore returns the ID of the newest snapshot of a source that is a week older than its last, or else of the oldest.
func (n *census) weekBefore(last catalog.Snapshot) (id string) {
	for _, l := range n.history().Lanes[last.Link.Entry.Lane] {
		isEarlier := l.IsSnapshot() && l.Entry.Source == last.Link.Entry.Source && l.Entry.Height < last.Link.Entry.Height
		if isEarlier && !n.isForgotten(l.CID) && (id == "" || releases.MadeAt(last.Link).Sub(releases.MadeAt(l)) >= loss.Settled) {
			id = l.CID.Hex()
		}
	}
	return id
}

// recountVersion is recount for the snapshot that a loss of another one names.
func (n *census) recountVersion(ctx context.Context, of catalog.Snapshot, id string, parts []int) error {
	from, err := n.catalog().VersionOf(ctx, of.Link.Entry.Lane, of.Link.Entry.Source, id)
	if err != nil {
		return err
	}
	return n.recount(ctx, from, parts)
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
	n.recounted = true
	n.beginLooks(from.Info.Started())
	if err := n.countIn(ctx, from); err != nil {
		return err
	}
	for _, i := range parts {
		if n.looks[i].Finish(); n.newSettings && n.looks[i].Tally.Items == 0 { // this is the part's first backup
			continue
		}
		n.note.Parts[i].Before = id
		n.looks[i].Forgive()
		n.note.Parts[i].Tracker = *n.looks[i].Clone()
	}
	return nil
}

// countIn counts those files of an earlier snapshot that this backup is still meant to have.
func (n *census) countIn(ctx context.Context, last catalog.Snapshot) error {
	if n.job.Stream != nil {
		n.addStream(last.Info.Stats.Bytes)
		return nil
	}
	ctx, cancel := n.limitWalk(ctx, last)
	defer cancel()
	trees, err := n.treesOf(ctx, last)
	if err != nil {
		return err
	}
	defer trees.Close()
	return walkMoved(ctx, trees, last, n.movedFolders(last), func(path string, node *snapshot.Node) error {
		switch {
		case node.Type == snapshot.File && n.stays(path):
			n.sums.read(ctx, trees, node)
			n.add(path, node)
		case node.Type == snapshot.Dir && path != "/" && !n.followsList && !n.stays(path):
			return snapshot.SkipDir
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
func (s session) treesOf(ctx context.Context, snap catalog.Snapshot) (openTrees, error) {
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
func (s session) limitWalk(ctx context.Context, snap catalog.Snapshot) (context.Context, context.CancelFunc) {
	if snap.Link.Entry.Lane == s.Device() {
		return ctx, func() {}
	}
	return context.WithTimeout(ctx, longestWalk)
}
