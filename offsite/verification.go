package offsite

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"holdfast/offsite/destination"
	"holdfast/offsite/remote"
)

// This file holds the rules of when a run reads the copy, and of when an alarm about harm ends.

// verification is what a run's survey leaves for the end of the run.
type verification struct {
	samples *samples // nil if none are due
	failure error    // of the listing

	// The state before the survey.
	earlier  destination.Harm
	traced   int
	wasWhole bool
}

// verifyAfter does the run's work, and then reads the copy. It repeats the work after each read that has found harm.
//
// SPEC: A verification that fails or hangs stops neither uploads nor renewals.
func (m *mirror) verifyAfter(ctx context.Context, v verification, work func() error) error {
	defer m.noteUnread()
	m.hasReadAll = false
	failed, unread := work(), v.failure
	if v.samples != nil && failed == nil { // a kill during the reads must not cost that work
		failed = m.save()
	}
	for _, read := range []func(context.Context, verification) error{m.readSamples, m.readTurn, m.readRest} {
		if unread != nil || ctx.Err() != nil {
			break
		}
		before := m.record.Harm
		unread = read(ctx, v)
		if m.record.Harm != before && ctx.Err() == nil {
			failed = work()
		}
	}
	switch unread = cmp.Or(unread, ctx.Err()); {
	case remote.IsWithheld(unread):
		return cmp.Or(failed, fmt.Errorf("new data was sent, but the copy cannot be read: %w", unread))
	case unread != nil:
		return cmp.Or(failed, fmt.Errorf("verify the copy: %w", unread))
	}
	m.conclude(v)
	return failed
}

// noteUnread notices runs that are too short for their reads.
//
// SPEC: If the samples or the rotation fall 28 days behind, that is an alarm.
func (m *mirror) noteUnread() {
	isBehind := func(t time.Time) bool { return !t.IsZero() && m.now().Sub(t) > rotationPeriod }
	m.record.Unread = isBehind(cmp.Or(m.record.Verified, m.record.Begun)) || isBehind(m.inv.ReadTo)
}

func (m *mirror) readSamples(ctx context.Context, v verification) error {
	if v.samples == nil {
		return nil
	}
	return m.sample(ctx, v.samples)
}

// readRest reads all of a folder of which a part was found damaged. A provider may bill the download, and it fills
// a friend's line, so those are left to the owner.
func (m *mirror) readRest(ctx context.Context, _ verification) error {
	if !m.tally.OnlySampled || m.record.Harm.Damaged <= m.record.Traced || !m.record.Address.IsFolder() {
		return nil
	}
	return m.sample(ctx, m.draw(Wholly))
}

// conclude follows reads that have ended. A verification ends the alarm about what earlier runs have found.
//
// SPEC: Once samples have found damage, the alarm lasts until every byte was read.
func (m *mirror) conclude(v verification) {
	r := &m.record
	if m.hasReadAll && v.wasWhole {
		v.traced, r.Traced = v.earlier.Damaged, r.Harm.Damaged
	}
	if v.samples == nil {
		return
	}
	r.Verified = m.now()
	r.Harm.Missing -= v.earlier.Missing
	r.Harm.Unlocked -= v.earlier.Unlocked
	r.Harm.Foreign -= v.earlier.Foreign
	r.Harm.Damaged -= v.traced
	r.Traced -= v.traced
}
