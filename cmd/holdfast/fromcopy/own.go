package fromcopy

import (
	"context"
	"errors"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/offsite"
	"holdfast/offsite/destination"
)

// OwnCopies returns the copies that this machine keeps up.
func OwnCopies(a *cli.App) []offsite.Own {
	h, err := cli.Home()
	if err != nil {
		return nil
	}
	return offsite.OwnCopies(h, a.Clock)
}

// NoteLoss raises the copy's alarm if this machine keeps it up, and a read of its present snapshots has ended with lost data.
func (c *Copy) NoteLoss(ctx context.Context, ended error) {
	isLost := ended != nil && exit.Explain(ended).Exit == exit.Lost
	if !isLost || !c.AsOf.IsZero() || c.Failure() != nil {
		return
	}
	for _, own := range c.own {
		if own.Record.Vault != c.Vault {
			continue
		}
		if err := offsite.NoteLostData(ctx, own, c.Address); err != nil && !errors.Is(err, destination.ErrUnknown) {
			c.app.Warn("the loss is not noted, so the status may still count this copy: %v", err)
		}
	}
}
