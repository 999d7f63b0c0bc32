package s3

import (
	"holdfast/bucket"
	"holdfast/bucket/prefixquota"
	"holdfast/bucket/table"
)

// allowance is how long a body may be, and what a longer one gets.
type allowance struct {
	bytes   int64
	refusal error
}

// prefixCounter is a table.Store that counts prefixes.
type prefixCounter interface {
	PrefixUsed(prefixquota.Place) int64
}

// room returns how long the body may be under the quotas, or refuses one that is known to be longer. The transaction
// decides again, but by then the body has taken space at the nodes.
func (c *call) room(part int) (room allowance, err error) {
	var id bucket.UploadID
	if part > 0 {
		id, _ = bucket.ParseUploadID(c.query("uploadId")) // the upload was found by it
	}
	place := prefixquota.PlaceOf(c.bucket, c.key)
	var used int64
	if counter, counts := c.config.Store.(prefixCounter); counts {
		used = counter.PrefixUsed(place)
	}
	err = c.config.Store.View(c.ctx(), func(v table.View) error {
		b, err := c.open(v)
		if err != nil {
			return err
		}
		room.refusal = table.ErrQuota
		if room.bytes, err = b.Room(c.key, id, part); err != nil {
			return err
		}
		limit, err := prefixquota.LimitOf(v, place)
		if err != nil || limit == prefixquota.Unlimited {
			return err
		}
		freed, err := b.Replaces(c.key, id, part)
		if left := max(0, limit-used); left < room.bytes-freed {
			room = allowance{left + freed, prefixquota.ErrExceeded}
		}
		return err
	})
	if err == nil && c.signed.Length > room.bytes {
		err = room.refusal
	}
	return room, err
}
