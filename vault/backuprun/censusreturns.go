package backuprun

import (
	"context"
	"slices"
	"strings"

	"holdfast/internal/ident"
	"holdfast/snapshot"
	"holdfast/snapshot/loss"
	"holdfast/vault/catalog"
)

// This file holds how a backup finds that the files of an open loss are back.

// awaited is an open loss with its files.
type awaited struct {
	snapshot.Loss
	part    int
	missing *loss.Missing
}

// awaitReturns lists the files of the open losses.
func (n *census) awaitReturns(ctx context.Context) {
	if n.note.Stream { // the census knows only its size
		return
	}
	for _, l := range n.accepted.Open(n.note.Losses) {
		part := slices.IndexFunc(n.note.Parts, func(p censusPart) bool { return string(p.Path) == string(l.Path) })
		if before, err := n.catalog().VersionOf(ctx, n.Device(), n.source(), l.Before); err == nil && part >= 0 {
			n.awaited = append(n.awaited, awaited{l, part, n.missingOf(ctx, l, before, n.Device(), n.source())})
		}
	}
}

// missingOf lists the files of a source's loss. They are never back if its snapshots cannot be read, or if the earlier
// one was rewritten: that may lack the lost files, and all that it has would seem to be back.
func (n *census) missingOf(ctx context.Context, l snapshot.Loss, before catalog.Snapshot, lane ident.PublicKey, source [16]byte) *loss.Missing {
	if !before.Open || before.Rewrites() > 0 {
		return &loss.Missing{}
	}
	after := func(see func(loss.Item)) error {
		first, err := n.catalog().FirstWithLoss(ctx, lane, source, l)
		if err != nil {
			return err
		}
		return n.listing(ctx, first, l)(see)
	}
	missing, _ := loss.FindMissing(l.Change, loss.Policy{}, n.listing(ctx, before, l), after) // it is empty after an error
	return missing
}

// listing shows the files that a snapshot has in the path of a loss.
func (n *census) listing(ctx context.Context, snap catalog.Snapshot, l snapshot.Loss) loss.Listing {
	return func(see func(loss.Item)) error {
		ctx, cancel := n.limitWalk(ctx, snap)
		defer cancel()
		trees, err := n.treesOf(ctx, snap)
		if err != nil {
			return err
		}
		defer trees.Close()
		within := folderOf(l.Path)
		part := slices.Index(n.within, within)
		moved := n.movedFolders(snap)
		if part < 0 { // the loss is another source's, and names the former place
			moved = nil
		}
		return walkMoved(ctx, trees, snap, moved, func(path string, node *snapshot.Node) error {
			isOfInnerPart := part >= 0 && n.partOf(path) != part
			if node.Type == snapshot.File && strings.HasPrefix(path+"/", within) && !isOfInnerPart {
				n.sums.read(ctx, trees, node)
				see(loss.Item{Name: strings.TrimPrefix(path, within), Content: n.sums.of(node), Size: node.Size})
			}
			return nil
		})
	}
}

// noteReturns marks the losses of a part whose files are back. It follows the part's finished look.
func (n *census) noteReturns(part int, v loss.Verdict) {
	for _, a := range n.awaited {
		if a.part == part && a.missing.AreBack() {
			n.looks[part].SettleAgain(a.missing)
			n.back = append(n.back, a.Loss)
		}
	}
	if n.CheckRead() == nil || n.note.Stream {
		return
	}
	// A device that may not read has only its sample, which has every file of a small part.
	open := slices.DeleteFunc(n.accepted.Open(n.note.Losses), func(l snapshot.Loss) bool { return string(l.Path) != string(n.note.Parts[part].Path) })
	if len(open) == 1 && v.BringsBack(open[0].Change) {
		n.back = append(n.back, open[0])
	}
}

func (n *census) isBack(l snapshot.Loss) bool { return slices.ContainsFunc(n.back, l.Is) }

// returned lists the losses whose files are back, now or of late, oldest first.
func (n *census) returned() []snapshot.Loss {
	now := n.began.UnixMilli()
	all := slices.DeleteFunc(n.accepted.Open(n.note.Returned), func(l snapshot.Loss) bool { return !loss.IsRecentReturn(l.Back, now) })
	for _, l := range n.back {
		l.Back, l.Change.Teaches = now, 0
		all = append(all, l)
	}
	return snapshot.LastLosses(all)
}
