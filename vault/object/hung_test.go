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
		asked int
	}{"hung": {fastLine{}, 5 * time.Second, hungAfter}, "restarting": {fastLine{}, 0, 100}, "cut off": {deadLine{}, 5 * time.Second, 100}} {
		synctest.Test(t, func(t *testing.T) {
			h, asked := &hung{line: c.line, nodes: map[ident.PublicKey]timeouts{}}, 0
			for range 100 {
				_, _ = h.read(t.Context(), ident.PublicKey{}, func() ([]byte, error) {
					asked++
					<-time.After(c.takes)
					return nil, rpc.ErrTimeout
				})
			}
			<-time.After(hungPause)
			if _, err := h.read(t.Context(), ident.PublicKey{}, func() ([]byte, error) { return nil, nil }); err != nil || asked != c.asked || len(h.nodes) > 0 {
				t.Errorf("%s: asked %d times, and after its return: %v", name, asked, err)
			}
		})
	}
}
