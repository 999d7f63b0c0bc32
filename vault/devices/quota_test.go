//go:build slow

package devices

import (
	"slices"
	"testing"

	"holdfast/p2p"
)

func TestAGatewaysQuotaLeavesAFifthOfTheVault(t *testing.T) {
	const gb = 1 << 30
	// Each segment needs four nodes.
	fits := func(nodes []p2p.Node) int64 {
		var spaces []int64
		for _, n := range nodes {
			spaces = append(spaces, n.Space)
		}
		if len(spaces) < 4 {
			return 0
		}
		slices.Sort(spaces)
		return spaces[len(spaces)-4]
	}
	for name, c := range map[string]struct {
		spaces []int64
		want   int64
	}{
		"equal nodes":     {[]int64{10 * gb, 10 * gb, 10 * gb, 10 * gb}, 8 * gb},
		"one is small":    {[]int64{5 * gb, 100 * gb, 100 * gb, 1 << 62}, 4 * gb},
		"too few are up":  {[]int64{10 * gb, 10 * gb}, 0},
		"it is too full":  {[]int64{1 << 20, 10 * gb, 10 * gb, 10 * gb}, 0},
		"none has spoken": {nil, 0},
	} {
		var nodes []p2p.Node
		for _, space := range c.spaces {
			nodes = append(nodes, p2p.Node{Space: space})
		}
		if got := fourFifths(nodes, fits); got > c.want || got < c.want-2<<10 {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}
