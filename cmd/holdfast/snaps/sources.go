package snaps

import (
	"context"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/vault/catalog"
)

// sourceLister is a catalog.Catalog.
type sourceLister interface {
	Sources(context.Context) ([]catalog.Source, error)
}

// Sources lists what is backed up and when that was last done; false if it cannot be seen.
func Sources(ctx context.Context, a *cli.App, s sourceLister) ([]catalog.Source, bool) {
	all, err := s.Sources(ctx)
	if err != nil {
		a.WarnAs(messages.WarnUnchecked, "cannot check when each source was last backed up: %v", err)
		return nil, false
	}
	return all, true
}
