//go:build slow

package movetest

import (
	"os"
	"testing"
	"time"

	"holdfast/testnet/stories/streettest"
)

// The nodes are at their kept room, and the only segment that is worth repacking is larger than all their free room.
func TestCompactThatFitsNowhereSaysWhatToOffer(t *testing.T) {
	play(t, 1, "70MB", func(s *story) {
		orders, apply := s.deleteFilm()
		s.shrink(10_400_000, s.shops...)
		s.expect(s.owner, 0, words("status"), "kept for participants that use less")
		s.expect(s.owner, 0, words("compact"), "nothing can be repacked now")
		s.expect(s.owner, 15, apply, "nothing can be repacked now", "node volume resize main.*node volume add DIR --size SIZE", "!node allow")

		s.allow() // the rule holds without a kept room too
		s.expect(s.owner, 15, apply, "nothing can be repacked now", "!node allow")
		for _, shop := range s.shops {
			shop.Run("node", "volume", "add", shop.Path("disk2"), "--size", "70MB")
		}
		time.Sleep(time.Minute)
		s.expect(s.owner, 14, apply, "repack  1 segment", "deletion requested")
		s.wantLatest(s.owner, orders)
	})
}

func TestCompactNamesTheKeptRoomWhereThatHelps(t *testing.T) {
	play(t, 1, "70MB", func(s *story) {
		orders, apply := s.deleteFilm()
		s.shrink(13_200_000, s.shops...)
		s.expect(s.owner, 15, apply, "keep their last free space for others", "node allow")
		s.allow()
		s.expect(s.owner, 14, apply, "repack  1 segment", "deletion requested")
		s.wantLatest(s.owner, orders)
	})
}

// The room is a tenth larger than what is repacked.
func TestCompactThatJustFitsIsDone(t *testing.T) {
	play(t, 1, "70MB", func(s *story) {
		orders, apply := s.deleteFilm()
		s.allow()
		s.shrink(12_730_000, s.shops...)
		s.expect(s.owner, 14, apply, "repack  1 segment", "deletion requested")
		s.wantLatest(s.owner, orders)
	})
}

// A write goes on without one full node, and so does the plan.
func TestOneFullNodeDoesNotStopCompact(t *testing.T) {
	play(t, 1, "70MB", func(s *story) {
		s.deleteFilm()
		s.allow()
		s.shrink(9_500_000, s.shops[0])
		s.expect(s.owner, 0, words("compact"), "repack  1 segment", "!only a part")
	})
}

// deleteFilm leaves a segment of which a third is in use. It returns that third, and the command that repacks it.
func (s *story) deleteFilm() (orders []byte, apply []string) {
	const day = 24 * time.Hour
	kit := s.owner.Path("kit.txt")
	s.owner.Run(words("vault create shop --yes --retention 7d --cooling-off 3d --trash 7d --long-past=false --kit", kit)...)
	orders = s.write("orders", 6_000_000)
	s.write("list", 100)
	s.write("film", 12_000_000)
	s.owner.Run("backup", s.folder)
	first := s.owner.Run("snapshots").Out[:8]
	s.Must(os.Remove(s.folder + "/film"))
	s.owner.Run("backup", s.folder)
	for _, code := range []int{14, 0} { // the request, and its release
		s.rest(8 * day)
		s.expect(s.owner, code, words("forget --apply --phrase-file", kit, first))
	}
	s.rest(8 * day)
	s.shops[3].Run("setup", s.folder+"/list", "--yes", "--no-schedule", "--no-dumps") // the room is kept for this one
	return orders, words("compact --apply --phrase-file", kit)
}

func (s *story) shrink(capacity int64, shops ...*streettest.Shop) {
	for _, shop := range shops {
		shop.Shrink(capacity)
	}
	time.Sleep(time.Minute)
}

// allow lets the owner's vault use the kept room of every node.
func (s *story) allow() {
	p, err := s.owner.Home().Load("shop")
	s.Must(err)
	for _, shop := range s.shops {
		shop.Run("node", "allow", p.Vault.String())
	}
	time.Sleep(time.Minute)
}
