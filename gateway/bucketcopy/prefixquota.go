package bucketcopy

import (
	"context"
	"errors"
	"slices"

	"holdfast/bucket/prefixquota"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
)

const limitsAtOnce = 500 // in one transaction

// copyPrefixQuotas gives the prefixes of a bucket the limits that they have in the source, and no others.
func copyPrefixQuotas(ctx context.Context, from table.Reader, to *tablestore.Store, name string) error {
	want, err := prefixquota.Limits(tablestore.Paged(ctx, from), name)
	has, failure := prefixquota.Limits(tablestore.Paged(ctx, to), name)
	if err != nil || failure != nil || slices.Equal(want, has) {
		return errors.Join(err, failure)
	}
	for i := range has {
		has[i].Bytes = prefixquota.Unset
	}
	for some := range slices.Chunk(append(has, want...), limitsAtOnce) {
		err := to.UpdateVital(ctx, func(tx table.Tx) error {
			for _, l := range some {
				l.Save(tx)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}
