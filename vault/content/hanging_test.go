//go:build slow

package content

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/ident"
)

func TestAHolderThatWasSendingWhenItLostATrialDoesNotHang(t *testing.T) {
	for name, c := range map[string]struct {
		heard, givenUp time.Duration // after it was asked
		askedAgain     time.Duration // before it is judged
		hangs          bool
	}{
		"it was sending":           {heard: 3 * time.Second, givenUp: 3 * time.Second},
		"it is asked again":        {heard: 3 * time.Second, givenUp: 3 * time.Second, askedAgain: time.Second},
		"it sends nothing more":    {heard: 3 * time.Second, givenUp: 3 * time.Second, askedAgain: hangsAfter, hangs: true},
		"it had stopped":           {heard: time.Second, givenUp: 2 * time.Second, hangs: true},
		"it has not sent anything": {heard: -time.Millisecond, givenUp: 50 * time.Millisecond, hangs: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			h, node := &hanging{name: func(ident.PublicKey) string { return "cafe" }}, ident.PublicKey{1}
			heard := time.Now().Add(c.heard)
			h.ask(node)
			time.Sleep(c.givenUp)
			h.answered(node, context.Canceled)
			time.Sleep(10 * time.Second)
			if c.askedAgain > 0 {
				h.ask(node)
				time.Sleep(c.askedAgain)
			}
			if named := h.names(func(ident.PublicKey) time.Duration { return time.Since(heard) }, hangsAfter); len(named) > 0 != c.hangs {
				t.Errorf("%s: %v hang", name, named)
			}
		})
	}
}
