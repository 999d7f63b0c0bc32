package vault

import (
	"context"
	"fmt"
	"slices"

	"holdfast/ledger"
	"holdfast/vault/catalog"
	"holdfast/vault/history"
	"holdfast/vault/replica"
)

// Losses returns the sudden losses of backups that wait for a person, as of the last Sync. A device that may not read
// knows only its own, and of their snapshots little more than the IDs. It does not learn of an acceptance on another device.
func (s *Session) Losses(ctx context.Context) ([]catalog.Loss, error) {
	if len(s.Profile.Identities) > 0 {
		return s.Catalog.Losses(ctx)
	}
	var all []catalog.Loss
	listed := map[[16]byte]bool{}
	for _, note := range slices.Backward(s.censuses()) {
		open := catalog.Acceptance{Before: note.Accepted, Always: note.Always}.Open(note.Losses)
		if listed[note.Source] || len(open) == 0 {
			continue
		}
		listed[note.Source] = true
		for i, lost := range catalog.Told(open) {
			l := catalog.Loss{Loss: lost, Newest: s.ownSnapshot(note.Newest), Last: s.ownSnapshot(lost.Before)}
			l.Newest.Info.Host, l.Kept = note.Host, l.Last.Link.CID.Defined() && (i == 0 || l.Emptied)
			all = append(all, l)
		}
	}
	return all, nil
}

// ownSnapshot returns a snapshot of this device without opening it; the zero one if it is deleted.
func (s *Session) ownSnapshot(id string) catalog.Snapshot {
	for _, l := range slices.Backward(s.History.Lanes[s.Device()]) {
		if l.CID.Hex() == id && !s.Releases.IsForgotten(l.CID) {
			return catalog.Snapshot{Link: l, Device: s.History.DeviceName(s.Device())}
		}
	}
	return catalog.Snapshot{}
}

// LossDecision is what a person says about the sudden losses of a source.
type LossDecision struct {
	Accept  bool // those that are open were intended
	Always  bool // so is every later one. A decision with neither takes that back
	Program string
}

// DecideLosses records a decision about the source of a snapshot, and returns how many losses it has ended. That needs
// the source's own device, or full rights. Begin has to be called before.
func (s *Session) DecideLosses(ctx context.Context, of history.Link, d LossDecision) (ended int, err error) {
	lane, source := of.Entry.Lane, of.Entry.Source
	if lane != s.Device() && s.History.Grants[s.Device()].Rights != ledger.Full {
		return 0, fmt.Errorf("%w: deciding about another device's losses needs full rights", replica.ErrNoRight)
	}
	a := catalog.Acceptance{Always: d.Always}
	if d.Accept {
		if a.Before, err = s.openLosses(ctx, of); err != nil || len(a.Before) == 0 && !d.Always {
			return 0, err
		}
	}
	if _, err := s.Backup(ctx, tagRecord(d.Program, a.Change(lane, source))); err != nil {
		return 0, fmt.Errorf("store the decision: %w", err)
	}
	if lane != s.Device() {
		return len(a.Before), nil
	}
	return len(a.Before), s.editCensuses(func(all []censusNote) []censusNote {
		for i, note := range all {
			if note.Source == source {
				all[i].Accepted, all[i].Always = append(note.Accepted, a.Before...), d.Always || d.Accept && note.Always
			}
		}
		return all
	})
}

// openLosses returns the values of Before of all open losses of a snapshot's source.
func (s *Session) openLosses(ctx context.Context, of history.Link) (before []string, err error) {
	var note censusNote
	for _, other := range s.censuses() {
		if other.Source == of.Entry.Source {
			note = other
		}
	}
	accepted := catalog.Acceptance{Before: note.Accepted, Always: note.Always}
	if s.CheckRead() == nil {
		last, err := s.Catalog.LastBackup(ctx, of.Entry.Lane, of.Entry.Source)
		if err != nil {
			return nil, err
		}
		if accepted, err = s.Catalog.Acceptance(ctx, of.Entry.Lane, of.Entry.Source); err != nil {
			return nil, err
		}
		note.Losses = last.Info.Losses
	}
	for _, l := range accepted.Open(note.Losses) {
		before = append(before, l.Before)
	}
	slices.Sort(before)
	return slices.Compact(before), nil
}
