package logs

import (
	"context"

	"holdfast/internal/ident"
)

// Link completes a log's file as the shard file with this header and payload, flushes it, and gives it path as a second
// name. If it reports false, nothing is at path, and the shelf copies the payload as usual.
type Link func(header []byte, payload ident.CID, path string) bool

type linkKey struct{}

// WithLink offers a log's file to the shelf that gets the context with a put.
func WithLink(ctx context.Context, link Link) context.Context {
	return context.WithValue(ctx, linkKey{}, link)
}

// LinkOf returns nil if no file is offered.
func LinkOf(ctx context.Context) Link {
	link, _ := ctx.Value(linkKey{}).(Link)
	return link
}
