package table

import "context"

type roomKey struct{}

// MakingRoom marks the transactions that lead to deletions, although they may add rows first. A Store that is full
// keeps room for them.
func MakingRoom(ctx context.Context) context.Context { return context.WithValue(ctx, roomKey{}, true) }

// MakesRoom reports whether a context comes from MakingRoom.
func MakesRoom(ctx context.Context) bool { return ctx.Value(roomKey{}) != nil }
