package backuprun

import (
	"context"
	"slices"
	"strings"
	"time"

	"holdfast/snapshot"
	"holdfast/snapshot/loss"
	"holdfast/vault/catalog"
	"holdfast/vault/handover"
)

// This file holds how a census goes on from the last backups before a move or a recovery.

// recountHandedOn gives a state to those of some parts that have none yet.
//
// SPEC: A path without a predecessor is compared with one of these, until the machine has made a backup and 35 days have passed.
func (n *census) recountHandedOn(ctx context.Context, parts []int, hasNotes bool) error {
	if n.note.Stream {
		return nil
	}
	record, err := handover.Load(n.paths.notes.dir)
	isOver := hasNotes && !n.isRecent(time.UnixMilli(record.Time))
	if err != nil || isOver {
		return err
	}
	for _, b := range record.Backups {
		its := slices.DeleteFunc(slices.Clone(parts), func(i int) bool {
			return n.note.Parts[i].Before != "" || n.continued(record, i) != b.Original
		})
		if len(its) == 0 {
			continue
		}
		if err := n.recountBackup(ctx, b, its); err != nil {
			return err
		}
	}
	return nil
}

// continued returns the Original of the backup that a part continues; empty for none.
func (n *census) continued(record handover.Record, part int) string {
	all := catalog.Texts(n.common.Paths)
	own := all
	if !n.note.isOnePlace() {
		own = []string{string(n.note.Parts[part].Path)}
	}
	for _, path := range own {
		if b, found := record.Before(handover.Next{Host: n.common.Host, Path: path, All: all}); found {
			return b.Original
		}
	}
	return ""
}

func (n *census) recountBackup(ctx context.Context, b handover.Backup, parts []int) error {
	all, err := n.catalog().Snapshots(ctx, catalog.Filter{})
	if err != nil {
		return err
	}
	for _, snap := range slices.Backward(all) {
		if !snap.Open || snap.Info.Partial || snap.Original() != b.Original {
			continue
		}
		accepted, err := n.catalog().Acceptance(ctx, snap.Link.Entry.Lane, snap.Link.Entry.Source)
		if err != nil || accepted.Always {
			return err
		}
		isSameList := len(n.job.Archive.Listed) > 0 && n.note.Name == jobName(snap.Info.Tags)
		n.followsList = n.followsList || isSameList
		if len(snap.Info.Losses) > 0 { // the owner may have restored the snapshot before that loss
			return n.replay(ctx, snap, parts)
		}
		return n.recount(ctx, snap, parts)
	}
	n.takeSize(b, parts)
	n.takeParts(b, parts)
	return nil
}

// takeParts is for a backup that a move has yet to carry, or has left behind.
//
// SPEC: A move without a quorum also hands on the size of each path, and the names and sizes of 256 of its files.
func (n *census) takeParts(b handover.Backup, parts []int) {
	for _, i := range parts {
		path := string(n.note.Parts[i].Path)
		if former := handover.FormerPlace(path, catalog.Texts(n.common.Paths), catalog.Texts(b.Paths)); path != "" && former != "" {
			path = former
		}
		if at := slices.IndexFunc(b.Parts, func(p handover.Part) bool { return string(p.Path) == path }); at >= 0 {
			old := b.Parts[at]
			n.note.Parts[i].Before, n.note.Parts[i].Tracker = b.Original, loss.OfSample(old.Size, old.Fingerprints(), time.UnixMilli(b.Time))
		}
	}
}

// takeSize is for a backup whose snapshot the vault lacks. Its size says nothing about a part of its folder.
//
// SPEC: If the vault lacks that snapshot, only its size is compared, and only if it had one path and is younger than 35 days.
func (n *census) takeSize(b handover.Backup, parts []int) {
	made := time.UnixMilli(b.Time)
	if len(b.Paths) != 1 || !n.isRecent(made) {
		return
	}
	for _, i := range parts {
		isInside := n.within[i] != folderOf(b.Paths[0]) && strings.HasPrefix(n.within[i], folderOf(b.Paths[0]))
		if !isInside {
			n.note.Parts[i].Before, n.note.Parts[i].Tracker = b.Original, loss.OfSize(b.Size, made)
		}
	}
}

// walkMoved is snapshot.Walk for an earlier snapshot. It shows the movedFolders under their new paths.
func walkMoved(ctx context.Context, trees openTrees, snap catalog.Snapshot, moved map[string]string, visit func(path string, node *snapshot.Node) error) error {
	return snapshot.Walk(ctx, trees, snap.Info.Root, "/", func(path string, node *snapshot.Node) error {
		for from, to := range moved {
			if rest, isInside := strings.CutPrefix(path+"/", from); isInside {
				return visit(strings.TrimSuffix(to+rest, "/"), node)
			}
		}
		for from := range moved {
			if strings.HasPrefix(from, path+"/") { // it leads there, so it must not be skipped
				return nil
			}
		}
		return visit(path, node)
	})
}

// movedFolders returns the new places by the former ones, as folderOf spells them. Only a snapshot of another machine or vault has any.
func (n *census) movedFolders(snap catalog.Snapshot) map[string]string {
	isCopy := snap.Info.Carried != nil && snap.Info.Carried.Height == 0
	if snap.Link.Entry.Lane == n.Device() && !isCopy {
		return nil
	}
	moved, now := map[string]string{}, catalog.Texts(n.common.Paths)
	for _, path := range now {
		if former := handover.FormerPlace(path, now, catalog.Texts(snap.Info.Paths)); former != "" {
			moved[folderOf([]byte(former))] = folderOf([]byte(path))
		}
	}
	return moved
}
