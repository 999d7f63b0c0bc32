package object

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/ident"
	"holdfast/p2p/rpc"
)

type deadLine struct{ fastLine }

func (deadLine) InReach(context.Context) bool { return false }

func TestHungNodeCostsFewTimeouts(t *testing.T) {
	for name, c := range map[string]struct {
		line  Line
		takes time.Duration
		err   error
		asked int // for two shards
	}{
		"no connection": {fastLine{}, 5 * time.Second, context.DeadlineExceeded, hungAfter},
		"bad sectors":   {fastLine{}, 5 * time.Second, rpc.ErrTimeout, 2 * hungAfter},
		"restarting":    {fastLine{}, 0, rpc.ErrBroken, 100},
		"cut off":       {deadLine{}, 5 * time.Second, rpc.ErrTimeout, 100},
	} {
		synctest.Test(t, func(t *testing.T) {
			h, asked, shard := &hung{line: c.line, nodes: map[hanger]timeouts{}}, 0, hanger{}
			for i := range byte(100) {
				shard.segment = ident.SumRaw([]byte{i / 50})
				_, _ = h.read(t.Context(), shard, func() ([]byte, error) {
					asked++
					<-time.After(c.takes)
					return nil, c.err
				})
			}
			<-time.After(hungPause)
			if _, err := h.read(t.Context(), shard, func() ([]byte, error) { return nil, nil }); err != nil || asked != c.asked {
				t.Errorf("%s: asked %d times, and after its return: %v", name, asked, err)
			}
		})
	}
}
