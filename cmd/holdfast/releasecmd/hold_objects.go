package releasecmd

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/replica"
)

func holdObjectsCommand(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use: "objects", Short: "protect objects that share a name from automatic expiry", Args: cli.Exactly(0),
		Long: "Old objects of one name can count as versions of each other, so that automatic expiry deletes them. This gives\n" +
			"them a hold of 100 years, as every command does that writes on a device with full rights.",
		Example: "  holdfast hold objects",
		RunE: func(c *cobra.Command, _ []string) error {
			s, err := a.OpenToAdd(c.Context())
			if err != nil {
				return err
			}
			defer s.Close()
			if err := holdObjects(c.Context(), s); err != nil {
				return err
			}
			a.Say("no object can expire; %v shows the holds", remedy.Command{"hold", "list"})
			return nil
		},
	}
}

// holdObjects fails unless every object is safe from automatic expiry afterwards.
func holdObjects(ctx context.Context, s *vault.Session) error {
	if _, err := s.Begin(ctx); err != nil {
		return err
	}
	if s.Replica.Rights() != ledger.Full {
		return fmt.Errorf("%w: holding the objects of all devices needs full rights", replica.ErrNoRight)
	}
	exposed, err := s.Catalog.ExposedObjects(ctx, s.Replica.DeviceLanes())
	switch {
	case err != nil || len(exposed) == 0:
		return err
	case !s.Replica.Charter().Upgraded():
		return explainHold(vault.ErrNoHolds)
	}
	return exit.WithHint(errors.New("some objects have got no hold"), exit.Failed, "run the same command again when the cause above is gone")
}

// holdObjectsFirst comes before a deletion, and waits for the lock only if an object is exposed.
func holdObjectsFirst(ctx context.Context, a *cli.App, s *vault.Session) {
	exposed, _ := s.Catalog.ExposedObjects(ctx, s.Replica.DeviceLanes()) // the choice of snapshots reports a failure
	if len(exposed) > 0 && s.Replica.Rights() == ledger.Full {
		if _, err := s.Begin(ctx); err != nil {
			a.Warn("automatic expiry can delete objects that were stored without a hold, and they cannot be held now: %v", err)
		}
	}
}
