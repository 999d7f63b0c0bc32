package logs

import "context"

type key struct{}

// MarkFreeing returns a context whose puts and appends say that they serve to free space. A node cannot verify that.
func MarkFreeing(ctx context.Context) context.Context { return context.WithValue(ctx, key{}, true) }

// IsFreeing reports whether a context comes from Mark.
func IsFreeing(ctx context.Context) bool { return ctx.Value(key{}) != nil }
