package vault

import (
	"context"

	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/catalog"
	"holdfast/vault/view/tree"
)

// Serve hands a synced session over to a tree, which closes it; so does an error. The session should
// have been opened with Options.Serves.
func (s *Session) Serve(ctx context.Context, f catalog.Filter) (v tree.Vault, err error) {
	if err = s.Replica.CheckRead(); err == nil {
		v.Choice, err = s.Catalog.Choice(ctx, f)
	}
	if err != nil {
		s.Close()
		return v, err
	}
	if v = s.ServeChoice(v.Choice); s.Catalog.HasBuckets() && !f.Chooses() {
		v.Buckets = func(ctx context.Context) (tree.Buckets, error) { return bucketview.Serve(ctx, s.Replica) }
	}
	return v, nil
}

// ServeChoice is Serve for snapshots that are chosen already.
func (s *Session) ServeChoice(c catalog.Choice) tree.Vault {
	return tree.Vault{
		Choice: c, Name: s.Replica.Profile.Name, Close: func() { s.Close() },
		Read: func(ctx context.Context, snap catalog.Snapshot) (tree.Source, error) {
			return s.Catalog.Read(ctx, snap, nil)
		},
	}
}
