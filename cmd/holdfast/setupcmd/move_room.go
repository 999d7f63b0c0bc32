package setupcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/app/messages"
	"holdfast/app/move"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/health/situation"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/vault"
)

// This file holds what a move says about room: that of the new vault, and that which the old one keeps.

const leaveHistoryFlag = "leave-history"

func roomMessageOf(s move.Shortage) messages.MoveRoom {
	j := messages.MoveRoom{
		Needs: s.Needs, Free: s.Free, Offer: s.ToOffer(s.Lacks(s.Needs)), LimitedBy: prose.ListOf(s.LimitedBy),
		Snapshots: []messages.UnfitSnapshot{}, States: statesOf(s.States), Buckets: []string{}, Locks: []messages.Locks{},
	}
	for _, u := range s.Snapshots {
		j.Snapshots = append(j.Snapshots, messages.UnfitSnapshot{ID: u.ID(), Time: cli.Time(u.When()), Device: u.Device, HeldUntil: cli.TimeIfSet(u.HeldUntil), StrictUntil: cli.TimeIfSet(u.StrictUntil)})
	}
	if s.Buckets == nil {
		return j
	}
	for _, b := range s.Buckets.Buckets {
		j.Buckets = append(j.Buckets, b.Name)
	}
	for _, l := range s.Buckets.Locks {
		j.Locks = append(j.Locks, locksOf(l, false))
	}
	return j
}

func (m *mover) showSpace(e move.SpaceCounted) {
	if e.Room.Lacks(e.Needs) > 0 {
		m.session.WarnAs(messages.WarnLittleRoom, "the history needs about %s, and there is space for %s; the move will list what does not fit, and ask before it leaves that behind",
			prose.FormatSize(e.Needs), prose.FormatSize(e.Room.Free))
	} else if m.session.timers.Dry {
		m.session.say("The data needs about %s, and there is space for %s.", prose.FormatSize(e.Needs), prose.FormatSize(e.Room.Free))
	}
}

func (m *mover) adviseForToday(err error, short move.NoRoomTodayError) error {
	return exit.WithRemedy(err, exit.Full, m.move.MoreRoom(short.Room, short.Needs-short.Free),
		remedy.Remedy{Text: "if the files are much smaller than at their last backup, add --no-room-check"})
}

// settleShortage lists what does not fit. Neither --yes nor --switch-anyway accepts that.
//
// SPEC: It lists what would stay behind, with holds and locks, and switches only if you accept that.
func (m *mover) settleShortage(ctx context.Context, s move.Shortage) error {
	m.session.Record(roomMessageOf(s))
	m.session.say("\nThe rest of the old vault needs about %s. There is space for %s, of which some must stay free for backups. "+
		"These would stay behind, in the old vault alone:", prose.FormatSize(s.Needs), prose.FormatSize(s.Free))
	for _, line := range shortageLines(s) {
		m.session.line("  %s", line)
	}
	if len(s.States) > 0 {
		m.session.say("The states of the buckets can be carried only before the switch.")
	}
	if m.session.leaveHistory {
		return nil
	}
	if m.session.asks(true) && m.move.Stage != move.Moved && !m.noSwitch {
		err := m.agree(ctx, "Leave these behind, and switch? They then need the old kit and the old vault.")
		if !errors.Is(err, vault.ErrDeclined) {
			return err
		}
	}
	return m.errNoRoom(s)
}

func (m *mover) errNoRoom(s move.Shortage) error {
	plan := remedy.Plan{m.move.MoreRoomFor(s)}
	if m.move.Stage == move.Moved {
		return exit.WithRemedy(errors.New("nothing was carried, because there is no space for all of it"), exit.Full,
			append(plan, remedy.Remedy{Text: "to carry what fits, add --" + leaveHistoryFlag})...)
	}
	again := m.retry
	if again == nil {
		again = remedy.Command{"vault", "move", "--vault", m.plan.Name}
	}
	if m.session.yes && !slices.Contains(again, "--yes") {
		again = again.With("--yes")
	}
	plan = append(plan,
		remedy.Remedy{Text: "another disk can keep a copy of the history", Command: remedy.Command{"offsite", "add", "DIR", "--vault", m.plan.Name}},
		situation.GivingUp("to switch without the history", again.With("--"+leaveHistoryFlag)))
	text := "this machine was not switched, because there is no space for the history"
	if m.goesFirst {
		text += "; its jobs back up into the new vault, so keep both kits"
	}
	return exit.WithRemedy(errors.New(text), exit.Full, plan...)
}

func shortageLines(s move.Shortage) (lines []string) {
	until := func(what string, end time.Time) string {
		return prose.Mark(!end.IsZero(), "  "+what+" until "+dateOf(end))
	}
	for _, u := range s.Snapshots {
		lines = append(lines, fmt.Sprintf("%.8s  %s  %s  %s%s%s", u.ID(), typed.FormatTime(u.When()), u.Device, snaps.SourceText(u.Snapshot),
			until("held", u.HeldUntil), until("strict hold", u.StrictUntil)))
	}
	for _, h := range s.States {
		lines = append(lines, fmt.Sprintf("%.8s  %s  state of the buckets%s", h.Entry.Hex(), typed.FormatTime(h.At), until("held", h.HeldUntil)))
	}
	if s.Buckets == nil {
		return lines
	}
	for _, b := range s.Buckets.Buckets {
		lines = append(lines, fmt.Sprintf("the whole bucket %s, %s", b.Name, prose.FormatSize(b.Bytes+b.OldBytes)))
	}
	for _, l := range s.Buckets.Locks {
		lines = append(lines, bucketLines(l)...)
	}
	return lines
}
