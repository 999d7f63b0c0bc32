package move

import (
	"cmp"
	"fmt"
	"strings"

	"holdfast/health/situation"
	"holdfast/internal/remedy"
	"holdfast/node/nodeconfig"
	"holdfast/vault/status"
)

// CountRoom comes before the vault is made. It stops only a move whose first backups would not fit.
func (m *Move) CountRoom(s Survey, room Room) error {
	if s.Everything == 0 || !room.Known {
		return nil
	}
	if s.Stopped && s.Today > room.Free {
		return fmt.Errorf("no vault was created: %w", NoRoomTodayError{Room: room, Needs: s.Today})
	}
	m.Events(SpaceCounted{s.Everything, room})
	return nil
}

// sizeToOffer returns the value of --size that makes up for a lack of room.
func sizeToOffer(room Room, lacks int64) string {
	const megabyte = 1_000_000
	more := max(room.ToOffer(lacks+lacks/8), nodeconfig.MinCapacity) // with a margin, since segments fill the nodes unevenly
	return fmt.Sprintf("%dMB", more/megabyte+1)
}

// MoreRoom says what to offer.
func (m *Move) MoreRoom(room Room, lacks int64) remedy.Remedy {
	size := sizeToOffer(room, lacks)
	if m.IsOnOwnDisks() {
		return remedy.Remedy{Kind: situation.KindOf(status.StepMakeRoom), Text: "free some space on the store's disks, and run the same command again"}
	}
	more := situation.MoreSpace(situation.KindOf(status.StepMoreSpace), askToOffer(room, size), size, room.LimitedBy...)
	more = more.Then("; then run the same command again")
	return more
}

func askToOffer(room Room, size string) string {
	return "ask " + cmp.Or(strings.Join(room.LimitedBy, ", "), "every operator") + " to offer " + size + " more each"
}

// MoreRoomFor knows that a further volume does not help buckets.
func (m *Move) MoreRoomFor(s Shortage) remedy.Remedy {
	lacks := s.Lacks(s.Needs)
	if !s.HasBuckets() || m.IsOnOwnDisks() {
		return m.MoreRoom(s.Room, lacks)
	}
	return LargerMainVolume(askToOffer(s.Room, sizeToOffer(s.Room, lacks)), s.LimitedBy)
}

// LargerMainVolume is the step for buckets that lack space.
func LargerMainVolume(ask string, operators []string) remedy.Remedy {
	more := situation.LargerOffer(situation.KindOf(status.StepMoreSpace), ask+" on the main volume, which alone takes writes to buckets", operators...)
	more = more.Then("; then run the same command again")
	return more
}

// IsOnOwnDisks reports whether the old vault lies wholly in this machine's store.
func (m *Move) IsOnOwnDisks() bool {
	return situation.OfProfile(m.Home, m.Old.String()).Alone
}
