package index

import (
	"testing"

	"holdfast/internal/ident"
)

// A receipt counts when enough members count it, each once, and goes on to.
func TestTell(t *testing.T) {
	each(t, func(t *testing.T, x *Index) {
		a, b := cid("a"), cid("b")
		for i, c := range []struct {
			member byte
			list   []ident.CID
			want   bool // of a
		}{
			{1, []ident.CID{a, b}, false}, {1, []ident.CID{a}, false}, {2, []ident.CID{a}, true}, {1, []ident.CID{a}, true}, {3, []ident.CID{a}, true},
		} {
			counted, err := x.Tell(lane(c.member), c.list, 2)
			if must(t, err); counted[a] != c.want || counted[b] {
				t.Errorf("step %d: %v", i, counted)
			}
		}
	})
}

// Only receipts that still wait for other members use up a member's room.
func TestCountedReceiptsTakeNoRoom(t *testing.T) {
	x := Mem(lane(1))
	for member, list := range [][]ident.CID{{cid("a"), cid("b")}, {cid("a")}, {cid("a")}} {
		_, err := x.Tell(lane(byte(member+1)), list, 3)
		must(t, err)
	}
	must(t, x.view(func(state tx) {
		for member, want := range []int{1, 0, 0} {
			if got := toldBy(state, lane(byte(member+1))); got != want {
				t.Errorf("%d receipts wait for member %d, not %d", got, member+1, want)
			}
		}
	}))
}
