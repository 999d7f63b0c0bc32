package catchup

import (
	"strconv"
	"testing"

	"holdfast/internal/ident"
	"holdfast/node/nodetest"
)

// With a stolen device, a former quorum has given a member other entries below the start. It signs all the same.
func TestFalsePastKeepsNoMemberOut(t *testing.T) {
	t.Parallel()
	for name, genuine := range map[string]int{"whole lane": 0, "last entry": 2} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newCouple(t)
			must(t, c.puller.runOnce(t.Context()))
			v, thief := c.Away.Vault, *c.Lane
			var segments []ident.CID
			for i := range 4 {
				step := c.Lane.Snapshot(strconv.Itoa(i), 1)
				c.Adopt(c.There, c.Lane, step)
				segments = append(segments, step.Segments()...)
				if i < genuine {
					c.Adopt(c.Away, &thief, step)
				} else if i < 3 { // it brings the segment of the next true entry
					c.Adopt(c.Away, &thief, thief.Snapshot(strconv.Itoa(i+1), 1))
				}
			}
			link := v.Succeed(c.Owner, v.Next(nil), false, c.Lane)
			for _, b := range []*nodetest.Bench{c.There, c.Away} {
				must(t, b.Stores().Member.Adopt(v.ID(), link))
			}
			for range 2 {
				must(t, c.puller.runOnce(t.Context()))
			}
			c.wantEqual()
			if _, err := c.Away.Ledgers.Heads(t.Context(), v.ID(), [16]byte{}); err != nil {
				t.Error(err)
			}
			m, err := c.Away.Stores().Member.Custody(v.ID())
			must(t, err)
			for i, id := range segments {
				if _, known := m.Find(id); !known {
					t.Errorf("segment %d is not in custody", i)
				}
			}
		})
	}
}
