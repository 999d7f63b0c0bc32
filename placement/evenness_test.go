package placement

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"holdfast/erasure"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
)

// inPower plays 40 operators, of which the first five are in so many zones of their own and never lose a disk.
// It counts the 4/8 segments that those five can destroy: at first, and after each other one has lost a disk.
func inPower(t *testing.T, honestZones, ownZones, segments int) (first, later int) {
	const liars = 5
	nodes, code := plain(40), erasure.Code{K: 4, N: 8}
	for i := range nodes {
		nodes[i].Zone = fmt.Sprint("zone ", i%honestZones)
		if i < liars {
			nodes[i].Zone = fmt.Sprint("invented ", i%ownZones)
		}
	}
	theirs := func(placed []int) bool {
		return len(slices.DeleteFunc(slices.Clone(placed), func(i int) bool { return i >= liars })) > code.N-code.K
	}
	losses := rand.New(rand.NewPCG(40, 5)).Perm(len(nodes) - liars)
	for s := range segments {
		placed, err := Choose(seeded(7), s, code, nodes)
		if err != nil {
			t.Fatal(err)
		}
		if theirs(placed) {
			first++
		}
		for _, lost := range losses {
			if row := slices.Index(placed, liars+lost); row >= 0 {
				placed[row] = Replace([32]byte{byte(s), byte(s >> 8)}, code, nodes, placed, []int{row})[0]
			}
		}
		if theirs(placed) {
			later++
		}
	}
	return first, later
}

// With one honest zone, the limit of n-k for each zone gives the five four shards of every segment.
func TestInventedZonesGatherFewShards(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, "many rounds by one goroutine")
	t.Parallel()
	const segments = 300
	for _, c := range []struct{ honest, own, percent int }{{1, 5, 15}, {2, 3, 3}, {2, 5, 3}, {3, 5, 3}, {4, 5, 3}, {5, 5, 3}, {6, 5, 8}} {
		if first, later := inPower(t, c.honest, c.own, segments); first > 1 || later > segments*c.percent/100 {
			t.Errorf("%d honest zones, %d invented: %d and later %d of %d segments are in their power", c.honest, c.own, first, later, segments)
		}
	}
}
