// Package freeing marks the writes that a device makes in order to free space: compaction, rewrites, and deletions in
// buckets. It does not know what a node grants them. It stands on the standard library alone.
package freeing

import "context"

type key struct{}

// Mark returns a context whose puts and appends say that they serve to free space. A node cannot verify that.
func Mark(ctx context.Context) context.Context { return context.WithValue(ctx, key{}, true) }

// Marked reports whether a context comes from Mark.
func Marked(ctx context.Context) bool { return ctx.Value(key{}) != nil }
