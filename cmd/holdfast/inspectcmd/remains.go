package inspectcmd

import (
	"context"
	"errors"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/vault/catalog"
	"holdfast/vault/view/past"
)

// inquireOf is inquire for a copy or for disks.
func inquireOf(ctx context.Context, a *cli.App, found snaps.Found, ask func(*inquiry) error) error {
	q := &inquiry{App: a, found: found, told: map[string][]string{}}
	q.reader = past.Reader{Failed: q.failed, Open: func(ctx context.Context, snap catalog.Snapshot) (past.Data, error) {
		return unmeasured{found.Open(ctx, snap, "/")}, nil
	}}
	return q.end(ctx, ask(q))
}

// isComplete reports whether all snapshots were found and read.
func (q *inquiry) isComplete() bool {
	hasDoubt := q.found != nil && q.found.HasDoubt()
	return q.failure == nil && !hasDoubt
}

// unmeasured is a snapshot that can be searched. Only stats asks for sizes, and it needs the vault's nodes.
type unmeasured struct{ catalog.Data }

func (unmeasured) SizeOf(ident.PublicKey, seal.Kind, seal.ChunkID) (stored, coded int64, err error) {
	return 0, 0, errors.ErrUnsupported
}
