package bucketview

import (
	"context"

	"holdfast/bucket/tablestore"
	"holdfast/internal/ident"
	"holdfast/p2p/poll"
	"holdfast/vault/buckets/commits"
	"holdfast/vault/replica"
)

// HeldStates lists the states of the buckets that holds keep, through a replica whose Sync has just given st.
func HeldStates(ctx context.Context, rep *replica.Replica, st poll.Standing) ([]tablestore.State, error) {
	l := commits.AsOf(rep, st)
	defer l.Close()
	return tablestore.HeldStates(ctx, l, l.Now())
}

// OpenState reads another state of the same vault. The caller closes it before the Table.
func (t *Table) OpenState(ctx context.Context, entry ident.CID) (*tablestore.Snapshot, error) {
	return tablestore.OpenState(ctx, t.ledger, entry, t.dir)
}
