package table

import "context"

// Author is the cause of a transaction, by the writer's own account. The zero value is an unknown one.
type Author struct {
	ID   string // of the access key, or one of the constants below
	Name string // of a key of the file; a derived key has none
}

// The IDs for the gateway's own work. No access key's ID has a colon.
const (
	ByLifecycle = ":lifecycle"
	ByRewind    = ":rewind"
)

type authorKey struct{}

// WithAuthor returns a context whose transactions are recorded with an author.
func WithAuthor(ctx context.Context, a Author) context.Context {
	return context.WithValue(ctx, authorKey{}, a)
}

// AuthorOf returns what WithAuthor was given.
func AuthorOf(ctx context.Context) Author {
	a, _ := ctx.Value(authorKey{}).(Author)
	return a
}
