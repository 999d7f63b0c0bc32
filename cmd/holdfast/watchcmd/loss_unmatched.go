package watchcmd

import (
	"context"
	"errors"
	"time"

	"holdfast/bucket"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/gateway"
	"holdfast/internal/remedy"
)

// lookTime is how long a decision, which is saved by then, waits for the buckets.
const lookTime = 10 * time.Second

// warnIfNoBucket warns of a name that is probably mistyped. A table that cannot be read gives no warning.
func warnIfNoBucket(ctx context.Context, a *cli.App, name string) {
	ctx, cancel := context.WithTimeout(ctx, lookTime)
	defer cancel()
	err := gateways.With(ctx, a, false, func(c *gateway.Client) error {
		_, err := gateway.HasObjects().Do(ctx, c, gateway.Measuring{Bucket: name}, gateway.Streams{})
		return err
	})
	if errors.Is(err, bucket.ErrNoBucket) {
		a.Warn("this matches nothing now: there is no bucket %s; see %v", name, remedy.Command{"bucket", "list"})
	}
}
