package tablestore

import (
	"context"

	"holdfast/bucket/table"
)

// mostSkipped keeps a foreign table from using up this one's numbers.
const mostSkipped = 1 << 60

// Number returns that of the Snapshot's last transaction.
func (s *Snapshot) Number() uint64 { return s.local.durable.Load().Number }

// UpdateAfter is Update with a transaction whose number is above a given one. Version IDs are such numbers, so a
// table that takes over the rows of another one must not issue them again.
func (s *Store) UpdateAfter(ctx context.Context, number uint64, change func(table.Tx) error) error {
	return s.Update(ctx, func(t table.Tx) error {
		t.(*tx).number = max(t.Number(), min(number, mostSkipped)+1)
		return change(t)
	})
}
