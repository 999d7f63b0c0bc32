package table

import (
	"context"
	"time"
)

type lastingKey struct{}

// Lasting makes Upload.Add wait until the upload's chunks are durable, and until a deadline for a Store that takes no
// writes. An upload whose last Add was lasting outlives a restart of the Store's journal. The zero time changes nothing.
func Lasting(ctx context.Context, deadline time.Time) context.Context {
	return context.WithValue(ctx, lastingKey{}, deadline)
}

// LastingUntil returns the deadline that Lasting has set, or the zero time.
func LastingUntil(ctx context.Context) time.Time {
	deadline, _ := ctx.Value(lastingKey{}).(time.Time)
	return deadline
}
