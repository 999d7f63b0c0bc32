package index

import (
	"testing"

	"holdfast/internal/ident"
)

// Two of seven members may lie, so it takes two others to give one more room.
func TestRoomForShownMoves(t *testing.T) {
	t.Parallel()
	members := []ident.PublicKey{lane(1), lane(2), lane(3), lane(4), lane(5), lane(6), lane(7)}
	for name, c := range map[string]struct {
		rows []int
		kept bool
	}{
		"below the limit":        {[]int{MaxShown - 1}, true},
		"two liars are full":     {[]int{MaxShown, 9 * MaxShown}, false},
		"an honest one is, too":  {[]int{MaxShown, MaxShown, MaxShown}, true},
		"far beyond what it has": {[]int{MaxShown + 20, MaxShown, 10}, false},
	} {
		x := Mem(lane(1))
		for i, n := range c.rows {
			must(t, x.update(func(t tx) error { return putCount(t, keyShownBy+string(members[i][:]), n) }))
		}
		_, full, err := x.Show(members[0], members, []Move{move(1, 7, 10)}, 3)
		must(t, err)
		known, err := x.Unconfirmed(cid("s"))
		must(t, err)
		if full == c.kept || (len(known) == 1) != c.kept {
			t.Errorf("%s: full is %v, and %d moves are known", name, full, len(known))
		}
	}
}
