package restoring

import (
	"errors"
	"fmt"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/prose"
	"holdfast/internal/typed"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
	"holdfast/vault/restore"
)

// tell prints an event, and adds it to the report.
func (r *Restoring) tell(e restore.Event) {
	switch e := e.(type) {
	case restore.Item:
		r.printItem(e.Event)
		r.report.item(stateOf(e.Event), e)
	case restore.Ended:
		r.tellEnded(e)
	case restore.Ready:
		r.printFirst(e)
	case restore.Chosen:
		r.tellChosen(e)
	case restore.Begun:
		r.tellBegun(e)
	case restore.PassedOver:
		why := passedOver(e)
		r.Warn("not restored: %v", why)
		failed := snapshot.Event{Type: snapshot.Dir, Action: snapshot.Failed, Err: why}
		r.report.item(stateOf(failed), restore.Item{Snapshot: e.Snapshot, Target: r.flags.Options.Target, Event: failed})
	case restore.Wider:
		r.Warn("the newest backup of %s of host %s excludes files that snapshot %.8s of %s may have; they are not restored: restore that one into another folder",
			snaps.SourceText(e.Snapshot), e.Snapshot.Info.Host, e.Snapshot.ID(), typed.FormatTime(e.Snapshot.When()))
	case restore.Trashed:
		r.tellTrashed(e.Snapshots)
	case restore.SourceFailed:
		r.Warn("%s", e.Text)
	case restore.Conflict:
		r.Warn("check %s of snapshot %.8s: %v", cli.FileName(e.Path), e.Snapshot.ID(), e.Why)
	case restore.Uncompared:
		r.tellUncompared(e)
	case restore.Leftover:
		r.Warn("%s: %v", e.Name, restore.ErrOutdated)
	case restore.LeftOut:
		r.tellOutdated(e)
	case restore.Superseded:
		r.tellSuperseded(e.Snapshots)
	}
}

// tellChosen warns before a recovery adds to files of other snapshots.
func (r *Restoring) tellChosen(e restore.Chosen) {
	r.report.nameSnapshots(append(e.IDs, e.Others...))
	var others []string
	for _, id := range e.Others {
		others = append(others, id[:min(len(id), 8)])
	}
	if len(others) > 0 {
		r.Warn("an earlier run restored other snapshots into this target (%s): files that were deleted since may stay, which can corrupt a database; recover into an empty folder", prose.Some(others))
	}
}

func (r *Restoring) tellBegun(e restore.Begun) {
	r.Annotate(func() {
		r.Printf("%s: %s\n", cli.FileName(e.Target), Whose(e.Snapshot))
		r.tellReplaced(e.Snapshot)
	})
	if r.Opened != nil {
		r.Opened(e.Snapshot)
	}
}

func (r *Restoring) tellEnded(e restore.Ended) {
	r.progress.pass(e.Snapshot)
	PrintFailures(r.App, e.Summary)
	r.report.ended(e)
	r.room.add(e.Summary.Room)
	if r.Lacking != nil && (e.Err != nil || e.Summary.Failed > 0) {
		r.Lacking(e.Snapshot)
	}
	switch {
	case e.Err != nil:
	case e.Nothing:
		r.unselected = append(r.unselected, e)
	default:
		TellUnread(r.App, e.Snapshot, e.Path, e.Options)
		tellLink(r.App, e.Snapshot, e.Path, e.Summary.Link)
		r.printRestore(e)
	}
}

// passedOver says why a source is not restored.
func passedOver(e restore.PassedOver) error {
	switch snap := e.Snapshot; {
	case errors.Is(e.Why, restore.ErrClosed):
		return fmt.Errorf("the last snapshot of a source of device %s, %.8s, cannot be opened on this machine: %v", snap.Device, snap.ID(), snap.Closed)
	case errors.Is(e.Why, restore.ErrUnfinished):
		return fmt.Errorf("a backup of host %s, %s, was never finished; its partial snapshot is %.8s", snap.Info.Host, snaps.SourceText(snap), snap.ID())
	}
	return e.Why
}

func (r *Restoring) tellUncompared(e restore.Uncompared) {
	if e.Spares {
		r.Warn("snapshot %.8s replaces no newer files: it cannot be compared with the newer snapshots: %v", e.Snapshot.ID(), e.Why)
	} else {
		r.Warn("snapshot %.8s may bring back deleted files: it cannot be compared with the newer ones: %v", e.Snapshot.ID(), e.Why)
	}
}

func (r *Restoring) tellOutdated(e restore.LeftOut) {
	r.Warn("left out of snapshot %.8s, because a newer one shows them as deleted: %s, such as %s", e.Snapshot.ID(), prose.Plural(len(e.Items), "item"), cli.FileName(e.Items[0].Path))
	for _, item := range e.Items {
		state := stateOutdated
		if item.Err != nil {
			state = stateFailed
		}
		r.report.item(state, restore.Item{Snapshot: e.Snapshot, Target: e.Target, Event: item})
	}
}

func (r *Restoring) tellSuperseded(older []catalog.Snapshot) {
	var ids []string
	for _, snap := range older {
		ids = append(ids, snap.ID()[:8])
	}
	r.Warn("older versions of missing files are not restored in their place; these snapshots may have them: %s", prose.Some(ids))
}
