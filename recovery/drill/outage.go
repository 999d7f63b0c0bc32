package drill

import (
	"context"
	"fmt"
	"sync"
	"time"

	"holdfast/p2p/poll"
)

// outageLimit is how long a drill that has begun waits for the network. A restore waits for a day,
// which would delay the alarm by as much.
const outageLimit = 5 * time.Minute

// untilOutage returns a context that ends with poll.ErrNetwork when away exceeds outageLimit. The
// caller calls stop.
func untilOutage(ctx context.Context, away func() time.Duration) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	var group sync.WaitGroup
	group.Go(func() {
		for away() <= outageLimit {
			select {
			case <-ctx.Done():
				return
			case <-time.After(time.Second):
			}
		}
		cancel(fmt.Errorf("%w for %.0f minutes", poll.ErrNetwork, outageLimit.Minutes()))
	})
	return ctx, func() { cancel(nil); group.Wait() }
}
