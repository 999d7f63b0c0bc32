package backuprun

import (
	"context"
	"slices"

	"holdfast/snapshot"
	"holdfast/snapshot/loss"
	"holdfast/vault/catalog"
	"holdfast/vault/handover"
)

// This file holds how a backup finds that it has the data which another source has lost.

// awaitReplaced lists the files of the open losses in the sources whose place this one has taken. What cannot be read stays open.
//
// SPEC: The loss of a source also ends when a backup that has taken its place has the lost contents.
func (n *census) awaitReplaced(ctx context.Context, notes []censusNote) {
	handed, _ := handover.Load(n.paths.notes.dir) // recountHandedOn has warned of a damaged record
	isFormerSelf := func(old censusNote) bool { return old.Source != n.note.Source && n.note.isOfSameJob(old) }
	former := slices.DeleteFunc(slices.Clone(notes), func(old censusNote) bool { return !isFormerSelf(old) })
	if n.note.Stream || len(handed.Backups)+len(former) == 0 {
		return
	}
	open, _ := n.catalog().Losses(ctx)
	for _, l := range open {
		e := l.Newest.Link.Entry
		isHandedOn := slices.ContainsFunc(handed.Backups, func(b handover.Backup) bool { return b.Original == l.Newest.Original() })
		wasThisJob := e.Lane == n.Device() && slices.ContainsFunc(former, func(old censusNote) bool { return old.Source == e.Source })
		isReplaced := isHandedOn || wasThisJob
		if isReplaced && !n.isOwn(l.Newest) {
			n.replaced = append(n.replaced, awaited{Loss: l.Loss, missing: n.missingOf(ctx, l.Loss, l.Last, e.Lane, e.Source)})
		}
	}
}

// judgeReplaced records in a snapshot which of those losses have ended, and marks it with the others.
func (n *census) judgeReplaced(snap *snapshot.Snapshot) {
	paths := catalog.Texts(n.common.Paths)
	for _, a := range n.replaced {
		l := a.Lasting()
		if a.missing.AreBack() {
			l.Back = n.began.UnixMilli()
			n.regained = append(n.regained, l)
			continue
		}
		for _, path := range paths {
			if handover.FormerPlace(path, paths, []string{string(a.Path)}) != "" {
				l.Path = []byte(path)
			}
		}
		snap.PastLosses = append(snap.PastLosses, l)
	}
	snap.PastLosses, snap.Regained = snapshot.LastLosses(snap.PastLosses), snapshot.LastLosses(n.regained)
}

// seeReplaced takes in a file of this backup. In another source only its content tells.
func (n *census) seeReplaced(it loss.Item) {
	for _, a := range n.replaced {
		a.missing.SeeContent(it)
	}
}
