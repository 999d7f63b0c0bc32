package recovercmd

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/remedy"
	"holdfast/recovery/offline"
	"holdfast/vault/catalog"
	"holdfast/vault/object"
)

// This file chooses the snapshots of a recovery from disks, and says why they may not be the newest.

func errSnapshotLost(s offline.Snapshot) error {
	return fmt.Errorf("snapshot %.8s of device %s: %w", s.ID(), s.Device, s.Closed)
}

func errGap(next offline.Snapshot) error {
	return fmt.Errorf("these disks lack the snapshot that device %s made before %.8s, which may be the newest of another source", next.Device, next.ID())
}

func (d *deadDisks) errNewer(s offline.Signs) error {
	signs, next := "these disks show signs of a newer snapshot, or of an interrupted backup", "; add disks, or choose from --list with --snapshot"
	if d.offsite != nil {
		signs, next = "this copy shows signs of a newer snapshot, or of an interrupted backup", "; try another copy, or choose from --list with --snapshot"
	}
	counts := fmt.Sprintf(" (unreadable entries: %d, unreadable blocks: %d, snapshots passed over: %d)", s.Entries, s.Segments, s.Snapshots)
	return errors.New(signs + counts + next)
}

// named finds the snapshot of SNAP[:PATH].
func (d *deadDisks) named(arg string) (catalog.Snapshot, string, error) {
	ref, sub := snaps.SplitRef(arg)
	snap, err := d.resolve(ref, catalog.Filter{Holds: sub})
	return snap, sub, err
}

// resolve finds a snapshot by its ID, or the latest one that matches a filter.
func (d *deadDisks) resolve(ref string, f catalog.Filter) (_ catalog.Snapshot, err error) {
	var snap offline.Snapshot
	if ref == catalog.Latest {
		snap, _, err = d.Latest(f)
	} else {
		snap, err = d.Named(ref)
	}
	switch {
	case err != nil:
		err = exit.WithRemedy(err, exit.Explain(err).Exit, remedy.Stepf("name a snapshot by its ID; to list them, run: %v", d.Hints.Listing))
	case !snap.Open:
		err = errSnapshotLost(snap)
	}
	return snap.Snapshot, err
}

// newest chooses the newest snapshot of every host and source, and says what it passes over. WithObjects says that
// the caller also takes the objects from put.
func (d *deadDisks) newest(ctx context.Context, withObjects bool) (offline.Choice, error) {
	c, err := d.Newest(ctx)
	if err != nil {
		return c, err
	}
	d.tellPassed(c)
	d.tellKinds(len(c.Snapshots()), withObjects)
	takesObjects := withObjects && len(d.Objects()) > 0
	if len(c.Snapshots())+len(c.Closed)+len(c.Unfinished) > 0 || takesObjects {
		return c, nil
	}
	if len(d.Listed()) == 0 && d.HasBuckets() {
		return c, exit.WithHint(fmt.Errorf("%w: these disks show only buckets", catalog.ErrNoSnapshot), exit.Failed, hintBuckets)
	}
	if n := len(d.Objects()); n > 0 && n == len(d.Listed()) {
		return c, exit.WithHint(fmt.Errorf("%w: these disks show only objects from put", catalog.ErrNoSnapshot), exit.Failed, "add --objects")
	}
	if len(d.Listed()) > len(c.Lost) {
		return c, exit.WithHint(fmt.Errorf("%w: none is restored without being named", catalog.ErrNoSnapshot), exit.Failed, "--list shows those that these disks have, and --snapshot takes one")
	}
	return c, fmt.Errorf("no snapshot can be read from these disks: %w", object.ErrLost)
}

// doubtsOfLatest says what was passed over for the latest snapshot that a filter matches, and returns doubtsOf it.
func (d *deadDisks) doubtsOfLatest(taken catalog.Snapshot, f catalog.Filter) []error {
	_, choice, _ := d.Latest(f) // it has chosen that snapshot before
	d.tellPassed(choice)
	return d.doubtsOf(choice, taken)
}

// doubtsOf returns the signs that the disks have lost a later snapshot than the one that was taken as the latest.
func (d *deadDisks) doubtsOf(c offline.Choice, taken catalog.Snapshot) (all []error) {
	for _, snap := range c.Closed {
		if snap.Link.Time.After(taken.Link.Time) {
			all = append(all, errSnapshotLost(d.Describe(snap)))
		}
	}
	return append(all, d.absentOf(c)...)
}

// absentOf is gapsOf, with the snapshots of which only the entry's head is left.
func (d *deadDisks) absentOf(c offline.Choice) (all []error) {
	for _, snap := range c.Lost {
		all = append(all, errSnapshotLost(snap))
	}
	return append(all, d.gapsOf(c)...)
}

// gapsOf returns the signs of snapshots that the disks lack.
func (d *deadDisks) gapsOf(c offline.Choice) (all []error) {
	for _, snap := range c.AfterGap {
		all = append(all, errGap(snap))
	}
	if signs := d.signsOfLoss(c); signs.Any() {
		all = append(all, d.errNewer(signs))
	}
	return all
}

// tellPassed warns of what is deleted or doubtful about a choice.
func (d *deadDisks) tellPassed(c offline.Choice) {
	if c.Deleted {
		d.Warn("every snapshot of this vault was deleted; the newest are taken, as far as their pieces are still there")
	}
	if c.MaybeDeleted {
		d.Warn("the records of a deletion are incomplete on these disks, so a chosen snapshot may be one that was deleted; check the dates with --list, or add %s disk", d.Terms("a member's", "another"))
	}
	for _, s := range slices.DeleteFunc(slices.Clone(c.Passed), d.isArriving) {
		d.Warn("passed over: snapshot %.8s of host %s, %s, is the newest of its source but %s; --snapshot %.8s takes it", s.ID(), s.Info.Host, snaps.SourceText(s.Snapshot), doubt(s, d.Terms), s.ID())
	}
}
