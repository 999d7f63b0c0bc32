//go:build slow

package drill

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/ledger"
)

func TestLongOutageFailsTheDrill(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cut := time.Now().Add(time.Hour)
		ctx, stop := untilOutage(t.Context(), func() time.Duration { return max(time.Since(cut), 0) })
		defer stop()
		<-ctx.Done()
		if waited := time.Since(cut); waited < outageLimit || waited > 2*outageLimit || resultOf(context.Cause(ctx)) != ledger.DrillNetwork {
			t.Errorf("after %s: %v", waited, context.Cause(ctx))
		}
	})
}
