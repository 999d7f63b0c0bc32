package s3

import (
	"net/http"

	"holdfast/bucket/prefixquota"
	"holdfast/bucket/table"
)

// transact is the only way in which a request changes the table.
//
// SPEC: Each transaction checks its request's key again, so a running request changes nothing once its key is removed or revoked.
func (c *call) transact(change func(table.Tx) error) error {
	ctx := prefixquota.Within(table.WithinQuota(c.ctx()), prefixquota.PlaceOf(c.bucket, c.key))
	return c.config.Store.Update(ctx, func(tx table.Tx) error {
		if err := c.recheck(); err != nil {
			return err
		}
		return change(tx)
	})
}

// recheck gives the request the present rights of its key, or refuses it if that key has been taken away.
func (c *call) recheck() error {
	present := c.config.Keys()
	if present == c.keys || c.who == nil {
		return nil
	}
	who := present.Again(c.who, c.record.Start, c.config.Now())
	if who == nil {
		return refuse(http.StatusForbidden, "AccessDenied", "Access Denied: the key was removed or revoked during the request.")
	}
	c.keys, c.who = present, who
	return nil
}
