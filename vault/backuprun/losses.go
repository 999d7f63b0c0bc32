package backuprun

import (
	"context"
	"fmt"
	"slices"

	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/snapshot/loss"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
)

// Losses returns the sudden losses of backups that wait for a person, as of the last Sync. A device that may not read
// knows only its own, and of their snapshots little more than the IDs. It does not learn of an acceptance on another device.
func Losses(ctx context.Context, opened *vault.Session) ([]catalog.Loss, error) {
	s := sessionOf(opened)
	if len(s.Replica.Profile.Identities) > 0 {
		return s.Catalog.Losses(ctx)
	}
	var all []catalog.Loss
	listed := map[[16]byte]bool{}
	for _, note := range slices.Backward(s.openNotes().read().Jobs) {
		open := note.acceptance().Open(note.Losses)
		if listed[note.Source] || len(open) == 0 {
			continue
		}
		listed[note.Source] = true
		kept := loss.ChooseKept(open, func(l snapshot.Loss) string { return l.Before }, func(l snapshot.Loss) int64 { return l.Change.Size() })
		for _, lost := range open {
			l := catalog.Loss{Loss: lost, Newest: s.ownSnapshot(note.Newest), Last: s.ownSnapshot(lost.Before)}
			l.Newest.Info.Host, l.Kept = note.Host, l.Last.Link.CID.Defined() && (kept[l.Before] || l.Emptied)
			all = append(all, l)
		}
	}
	return all, nil
}

// ownSnapshot returns a snapshot of this device without opening it; the zero one if it is deleted.
func (s session) ownSnapshot(id string) catalog.Snapshot {
	for _, l := range slices.Backward(s.Replica.History.Lanes[s.Device()]) {
		if l.CID.Hex() == id && !s.Replica.Releases.IsForgotten(l.CID) {
			return catalog.Snapshot{Link: l, Device: s.Replica.History.DeviceName(s.Device())}
		}
	}
	return catalog.Snapshot{}
}

// LossDecision is what a person says about the sudden losses of a source.
type LossDecision struct {
	Accept  bool // those that are open were intended
	Always  bool // so is every later one. A decision with neither takes that back, and all that was taught
	Program string
	// Restored says that the accepted losses were not intended, and their data is back. They teach nothing.
	Restored bool
	// Only is the ID of the one loss that is accepted. Always then applies to its path alone.
	Only string
}

// DecideLosses records a decision about the source of a snapshot, and returns how many losses it has ended. That needs
// the source's own device, or full rights. Begin has to be called before.
func DecideLosses(ctx context.Context, s *vault.Session, of history.Link, d LossDecision) (ended int, err error) {
	all, err := AnswerLosses(ctx, s, of, d)
	return len(all), err
}

// AnswerLosses is DecideLosses, and returns the losses themselves.
func AnswerLosses(ctx context.Context, opened *vault.Session, of history.Link, d LossDecision) (ended []snapshot.Loss, err error) {
	s := sessionOf(opened)
	lane, source := of.Entry.Lane, of.Entry.Source
	if lane != s.Device() && s.Replica.History.Grants[s.Device()].Rights != ledger.Full {
		return nil, fmt.Errorf("%w: deciding about another device's losses needs full rights", replica.ErrNoRight)
	}
	open, earlier, err := s.openLosses(ctx, of)
	if err != nil {
		return nil, err
	}
	a := catalog.Acceptance{Always: d.Always && d.Only == ""}
	for _, l := range d.choose(open, of) {
		if d.Restored {
			a.AddRestored(l)
		}
		if d.Restored || s.Catalog.WasRestored(l) {
			l.Change.Teaches = 0
		}
		a.Add(l, d.Always && d.Only != "")
		ended = append(ended, l)
	}
	change := a.Change(lane, source)
	if !d.Accept && !d.Always {
		change.Remove = append(change.Remove, earlier.Lasting()...)
	} else if len(change.Add) == 0 {
		return nil, nil
	}
	if _, err := Run(ctx, s.Session, tagRecord(d.Program, change)); err != nil {
		return nil, fmt.Errorf("store the decision: %w", err)
	}
	if lane != s.Device() {
		return ended, nil
	}
	return ended, s.openNotes().edit(func(c *notesContent) { decideIn(c.Jobs, source, a, ended) })
}

// decideIn enters a decision in the notes of a source. Its jobs may have other settings by now, which learn of it too.
func decideIn(all []censusNote, source [16]byte, a catalog.Acceptance, ended []snapshot.Loss) {
	for i := range all {
		if all[i].Source != source {
			continue
		}
		all[i].decide(a, ended)
		for j := i + 1; j < len(all); j++ {
			if later := &all[j]; later.Source != source && later.isOfSameJob(all[i]) {
				later.follow(all[i])
			}
		}
	}
}

// follow gives the parts the answers that their paths have in an earlier note of the same job.
func (n *censusNote) follow(earlier censusNote) {
	for i := range n.Parts {
		for _, from := range earlier.Parts {
			n.Parts[i].inheritAnswers(earlier, from)
		}
	}
}

// choose returns the losses that the decision means. The snapshot that an alarm names stands only for the losses after it.
func (d LossDecision) choose(open []snapshot.Loss, of history.Link) []snapshot.Loss {
	isNamed := func(l snapshot.Loss) bool { return l.Before == of.CID.Hex() }
	switch {
	case !d.Accept:
		return nil
	case d.Only != "":
		return slices.DeleteFunc(open, func(l snapshot.Loss) bool { return l.ID() != d.Only })
	case !d.Always && slices.ContainsFunc(open, isNamed):
		return slices.DeleteFunc(open, func(l snapshot.Loss) bool { return !isNamed(l) })
	}
	return open
}

// decide takes in an Acceptance. One that accepts nothing takes back all that applies to later losses.
func (n *censusNote) decide(a catalog.Acceptance, ended []snapshot.Loss) {
	n.Accepted, n.Always = append(n.Accepted, a.Before...), n.Always || a.Always
	for _, l := range ended {
		n.teach(l)
	}
	if len(a.Before) == 0 && !a.Always {
		lasting := catalog.Acceptance{Before: n.Accepted}.Lasting()
		n.Accepted = slices.DeleteFunc(n.Accepted, func(tag string) bool { return slices.Contains(lasting, tag) })
		n.Always = false
		for i := range n.Parts {
			n.Parts[i].Lessons, n.Parts[i].Always = nil, false
		}
	}
}

// openLosses returns the losses of a snapshot's source that are open or still keep a snapshot, and what was accepted so far.
func (s session) openLosses(ctx context.Context, of history.Link) (open []snapshot.Loss, a catalog.Acceptance, err error) {
	if s.CheckRead() != nil {
		for _, note := range s.openNotes().read().Jobs {
			if note.Source == of.Entry.Source {
				open, a = slices.Concat(note.Losses, note.Returned), note.acceptance()
			}
		}
		return a.Open(open), a, nil
	}
	last, err := s.Catalog.LastBackup(ctx, of.Entry.Lane, of.Entry.Source)
	if err == nil {
		a, err = s.Catalog.Acceptance(ctx, of.Entry.Lane, of.Entry.Source)
	}
	return a.Open(slices.Concat(last.Info.Losses, last.Info.Returned)), a, err
}
