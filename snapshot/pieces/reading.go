package pieces

import (
	"context"

	"holdfast/chunker"
)

// This file lets the reader of a file tell the reader of chunks, through any sources between them, that it reads pieces.
// Chunks alone do not show that: small files have small chunks too.

// IsSmall reports whether a chunk of that length is a piece, unless it is the last of its file.
func IsSmall(plain int64) bool { return plain < chunker.MinSize }

type readingKey struct{}

// Reading returns a context for reading the chunks of a file that has pieces.
func Reading(ctx context.Context) context.Context { return context.WithValue(ctx, readingKey{}, true) }

// AreRead reports whether a context comes from Reading.
func AreRead(ctx context.Context) bool { return ctx.Value(readingKey{}) != nil }
