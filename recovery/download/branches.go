package download

import "context"

// takeBranches is takeLedger for a copy whose entries may bring the charters of another branch.
func (c *Copy) takeBranches(ctx context.Context, k *check) error {
	k.all.Include(k.chain)
	if err := c.takeLedger(ctx, k); err != nil || len(k.all.Settle()) == 0 {
		return err
	}
	c.Unusable, c.cfg.Listed = 0, nil
	return c.takeLedger(ctx, k)
}
