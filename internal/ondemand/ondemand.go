package ondemand

import "context"

// Starter returns when this machine's own nodes of a network run, if it has any. An empty name is any network.
type Starter func(ctx context.Context, name string) error

type key struct{}

// With returns a context under which Start calls a starter. Nil hides an earlier one.
func With(ctx context.Context, s Starter) context.Context { return context.WithValue(ctx, key{}, s) }

// Start calls the context's starter, if there is one.
func Start(ctx context.Context, name string) error {
	if start, _ := ctx.Value(key{}).(Starter); start != nil {
		return start(ctx, name)
	}
	return nil
}
