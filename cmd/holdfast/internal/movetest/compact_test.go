//go:build slow

package movetest

import (
	"os"
	"testing"
	"time"
)

// The nodes are at their kept room, and the only segment that is worth repacking is larger than what they still take.
func TestCompactThatFitsNowhereSaysWhatToOffer(t *testing.T) {
	play(t, 1, "70MB", func(s *story) {
		const day = 24 * time.Hour
		kit := s.owner.Path("kit.txt")
		s.owner.Run(words("vault create shop --yes --retention 7d --cooling-off 3d --trash 7d --long-past=false --kit", kit)...)
		orders := s.write("orders", 6_000_000)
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
		for _, shop := range s.shops {
			shop.Shrink(10_400_000)
		}
		time.Sleep(time.Minute)

		apply := words("compact --apply --phrase-file", kit)
		s.expect(s.owner, 0, words("status"), "kept for participants that use less")
		s.expect(s.owner, 0, words("compact"), "nothing can be repacked now")
		s.expect(s.owner, 15, apply, "nothing can be repacked now", "node volume add DIR --size SIZE")
		for _, shop := range s.shops {
			shop.Run("node", "volume", "add", shop.Path("disk2"), "--size", "70MB")
		}
		time.Sleep(time.Minute)
		s.expect(s.owner, 14, apply, "repack  1 segment", "deletion requested")
		s.wantLatest(s.owner, orders)
	})
}
