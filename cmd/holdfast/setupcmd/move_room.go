package setupcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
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
	"holdfast/node/nodeconfig"
	"holdfast/vault"
	"holdfast/vault/oldvault"
	"holdfast/vault/status"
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

// countRoom comes before the vault is made. It stops only a move whose first backups would not fit.
func (m *mover) countRoom(s move.Survey) error {
	room := move.RoomAt(m.plan.Chosen)
	if s.Everything == 0 || !room.Known {
		return nil
	}
	if s.Stopped && s.Today > room.Free {
		return fmt.Errorf("no vault was created: %w", move.NoRoomTodayError{Room: room, Needs: s.Today})
	}
	if room.Lacks(s.Everything) > 0 {
		m.session.WarnAs(messages.WarnLittleRoom, "the history needs about %s, and there is room for %s; the move will list what does not fit, and ask before it leaves that behind",
			prose.FormatSize(s.Everything), prose.FormatSize(room.Free))
	} else if m.session.timers.Dry {
		m.session.say("The data needs about %s, and there is room for %s.", prose.FormatSize(s.Everything), prose.FormatSize(room.Free))
	}
	return nil
}

func (m *mover) adviseForToday(err error, short move.NoRoomTodayError) error {
	return exit.WithRemedy(err, exit.Full, m.moreRoom(short.Room, short.Needs-short.Free),
		remedy.Remedy{Text: "if the files are much smaller than at their last backup, add --no-room-check"})
}

// sizeToOffer returns the value of --size that makes up for a lack of room.
func sizeToOffer(room move.Room, lacks int64) string {
	const megabyte = 1_000_000
	more := max(room.ToOffer(lacks+lacks/8), nodeconfig.MinCapacity) // with a margin, since segments fill the nodes unevenly
	return fmt.Sprintf("%dMB", more/megabyte+1)
}

// moreRoom says what to offer.
func (m *mover) moreRoom(room move.Room, lacks int64) remedy.Remedy {
	size := sizeToOffer(room, lacks)
	if m.isOnOwnDisks() {
		return remedy.Remedy{Kind: situation.KindOf(status.StepMakeRoom), Text: "make room on the store's disks, and run the same command again"}
	}
	more := situation.MoreSpace(situation.KindOf(status.StepMoreSpace), askToOffer(room, size), size, room.LimitedBy...)
	more = more.Then("; then run the same command again")
	return more
}

func askToOffer(room move.Room, size string) string {
	return "ask " + cmp.Or(strings.Join(room.LimitedBy, ", "), "every operator") + " to offer " + size + " more each"
}

// moreRoomFor knows that a further volume does not help buckets.
func (m *mover) moreRoomFor(s move.Shortage) remedy.Remedy {
	lacks := s.Lacks(s.Needs)
	if !s.HasBuckets() || m.isOnOwnDisks() {
		return m.moreRoom(s.Room, lacks)
	}
	return largerMainVolume(askToOffer(s.Room, sizeToOffer(s.Room, lacks)), s.LimitedBy)
}

func largerMainVolume(ask string, operators []string) remedy.Remedy {
	more := situation.LargerOffer(situation.KindOf(status.StepMoreSpace), ask+" on the main volume, which alone takes writes to buckets", operators...)
	more = more.Then("; then run the same command again")
	return more
}

func (m *mover) isOnOwnDisks() bool {
	return situation.OfProfile(m.plan.Home, m.move.Old.String()).Alone
}

// settleShortage lists what does not fit. Neither --yes nor --switch-anyway accepts that.
//
// SPEC: It lists what would stay behind, with holds and locks, and switches only if you accept that.
func (m *mover) settleShortage(ctx context.Context, s move.Shortage) error {
	if m.session.JSON {
		m.session.Emit(roomMessageOf(s))
	}
	m.session.say("\nThe rest of the old vault needs about %s. There is room for %s, of which some must stay free for backups. "+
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
	plan := remedy.Plan{m.moreRoomFor(s)}
	if m.move.Stage == move.Moved {
		return exit.WithRemedy(errors.New("nothing was carried, because there is no room for all of it"), exit.Full,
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
	text := "this machine was not switched, because there is no room for the history"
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

// endOfOld returns the last steps of a move: how the old vault's space comes back, or why it must not yet.
// Whether an off-site copy makes up for a gap is left to status.
func (m *mover) endOfOld(r move.Result) []messages.Todo {
	old, _ := oldvault.Finished(m.plan.Home, m.move.Old)
	var writes oldvault.Writes
	if old.Carried != nil {
		writes = old.Carried.Writes
	}
	check := []string{remedy.Command{"status", "--vault", m.move.OldName}.String()}
	switch gap, isOpen := old.Gap(writes); {
	case isOpen:
		keep := "Keep the old kit, and let no operator evict the old vault"
		if m.isOnOwnDisks() {
			keep = "Keep the old kit and the old vault"
		}
		return []messages.Todo{{Kind: "keep_old_vault", Message: keep + ", because " + gap.Why + ". This says how to go on:", Items: check}}
	case r.Behind.Quorum:
		return []messages.Todo{{Kind: "end_old", Message: "Then end the old vault, which still takes space, and keep the old kit until that is done. This says how:", Items: check}}
	case r.Thin || m.isOnOwnDisks() || m.wasDone:
		return []messages.Todo{{Kind: "end_old", Message: "Keep the old kit until then. Afterwards this says how to end the old vault:", Items: check}}
	}
	evict := oldvault.Eviction(m.move.Old)
	return []messages.Todo{{Kind: "evict_old", Message: "The new vault has everything. To get the old vault's space back, " + evict.Text + ":", Items: []string{evict.Command.String()}}}
}
