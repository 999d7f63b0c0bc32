package storecmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/health/situation"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/node/ownstore"
	"holdfast/placement/seating"
	"holdfast/store/seats"
	"holdfast/vault"
)

// This file holds what the owner learns of a new layout, before and after the change.

// measure returns the store with a folder that may join it. Lost seats are to get as much as the others have.
func (m *machine) measure(lost []seats.Seat, joining ...seats.Folder) seating.Store {
	s := seating.Measure(m.layout, joining...)
	s.Sizes, s.Lost = ownstore.Sizes(m.layout), lost
	for _, seat := range lost {
		s.Sizes[seat.Number-1] = slices.Max(s.Sizes[:])
	}
	return s
}

// reviewPromise returns nil if a change may go ahead.
//
// A weaker promise gets a warning, and on a terminal a question.
func (m *machine) reviewPromise(ctx context.Context, today, next seating.Choice, yes bool) error {
	if next.Promise.Keeps(today.Promise) {
		return nil
	}
	var weakest []string
	for _, f := range next.Folders {
		if f.Disk == next.Promise.Weakest {
			weakest = append(weakest, f.Path)
		}
	}
	cure := remedy.Stepf("when you have a new disk: %v", remedy.Command{"store", "add", "DIR"})
	switch disk := prose.Some(weakest); {
	case next.Promise.DisksMayFail == today.Promise.DisksMayFail:
		m.Warn("backups will no longer go on without %s; %v", disk, cure)
	case next.Promise.DisksMayFail == 0:
		m.Warn("the data will not survive the loss of %s, as it does today; %v", disk, cure)
	default:
		m.Warn("the data will survive the loss of one disk, and no longer that of any two; %v", cure)
	}
	return m.agree(ctx, "Go on with less protection?", yes)
}

// agree asks only on a terminal. Elsewhere the command itself is the owner's word.
func (m *machine) agree(ctx context.Context, question string, yes bool) error {
	if yes || !m.CanAsk() {
		return nil
	}
	answer, err := m.AskLine(ctx, question+" [y/N]")
	if answer = strings.ToLower(typed.Plain(answer)); err == nil && answer != "y" && answer != "yes" {
		return exit.WithHint(vault.ErrDeclined, exit.Failed, "nothing was changed")
	}
	return err
}

// sayOutcome shows the room and the promise after a change.
func (m *machine) sayOutcome(today, next seating.Choice) {
	m.Say("the store has space for about %s of new data%s", prose.FormatSize(next.Room),
		prose.Mark(today.Room > 0, fmt.Sprintf("; it had %s", prose.FormatSize(today.Room))))
	if len(m.layout.Active()) == seats.Count { // with seats elsewhere, only status knows
		m.Say("%v", thisstore.PromiseOf(m.layout))
	}
	for _, f := range m.layout.Folders {
		if f.VolumeOf == 0 && len(m.layout.In(f)) == 0 {
			m.Say("%s holds no data now, and backups do not need it", f.Path)
		}
	}
}

// warnOfNoGain names what gives room, after a disk was added that gives none.
func (m *machine) warnOfNoGain(before seating.Store, next seating.Choice) {
	today := before.Today()
	if next.Room > today.Room+today.Room/20 || next.Promise.DisksMayFail > today.Promise.DisksMayFail {
		return
	}
	if larger := situation.LargerDisks(m.measure(nil)); larger != nil {
		m.Warn("this has added no capacity; for that, %v", larger)
	}
}
