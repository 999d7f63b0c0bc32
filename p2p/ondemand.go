package p2p

import "context"

// Starter returns when this machine's own nodes of a network run, if it has any. An empty name is any network.
type Starter func(ctx context.Context, name string) error

type key struct{}

// WithStarter returns a context under which Start calls a starter. Nil hides an earlier one.
func WithStarter(ctx context.Context, s Starter) context.Context {
	return context.WithValue(ctx, key{}, s)
}

// StartOnDemand calls the context's starter, if there is one.
func StartOnDemand(ctx context.Context, name string) error {
	if start, _ := ctx.Value(key{}).(Starter); start != nil {
		return start(ctx, name)
	}
	return nil
}
