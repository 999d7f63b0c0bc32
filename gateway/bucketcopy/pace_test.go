//go:build slow

package bucketcopy

import (
	"fmt"
	"testing"

	"holdfast/bucket"
)

// No time passes within the copy, so the commits that come by the clock do not help it.
func TestACopyLargerThanTheOpenLogsCommitsOnItsWay(t *testing.T) {
	inPair(t, bucket.Settings{}, func(t *testing.T, p *pair) {
		for batch := range 4 {
			var items []bucket.Item
			for i := range 1000 {
				items = append(items, bucket.Item{Key: fmt.Sprintf("%d/%01000d", batch, i)})
			}
			check(t, bucket.PutMany(t.Context(), p.from.store, shop, items))
		}
		for _, n := range p.to.memory.Nodes {
			n.LimitOpen(1 << 20)
		}
		p.copy()
		p.wantEqual()
	})
}
