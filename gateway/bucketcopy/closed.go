package bucketcopy

import (
	"context"

	"holdfast/bucket"
	"holdfast/bucket/accesskeys"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketaccess"
	"holdfast/gateway/revocations"
	"holdfast/p2p/poll"
	"holdfast/vault"
	"holdfast/vault/buckets/commits"
)

// This file holds a copy of an earlier state to the rule of every rewind.

// Newest is the rows of the newest state that can be read, without their content. It outlives its session.
type Newest struct {
	rows  *tablestore.Snapshot
	Doubt error // why a still newer one cannot be read
}

// OpenNewest keeps the rows among the temporary files. The session's last Sync has given st.
func OpenNewest(ctx context.Context, s *vault.Session, st poll.Standing) (*Newest, error) {
	l := commits.AsOf(s.Replica, st)
	defer l.Close()
	rows, doubt := tablestore.OpenNewest(ctx, l, "")
	if doubt == nil {
		return &Newest{rows: rows}, nil
	}
	rows, err := tablestore.SalvageNewest(ctx, l, "", table.Selection{})
	if err != nil {
		return nil, err
	}
	return &Newest{rows, doubt}, nil
}

// Close removes the rows.
func (n *Newest) Close() { _ = n.rows.Close() } // they are only a cache

// ClosedBucket is one that the destination gets less open than it was.
type ClosedBucket struct {
	Name string
	bucketaccess.Closed
}

// KeepClosed takes from the Source all access that a later state has taken away from people and from keys.
// The Source closes n, unless there is an error, which leaves it as it was.
//
// SPEC: A move or a refill of an earlier state applies this rule too, with the newest state that its source has.
func (s *Source) KeepClosed(ctx context.Context, n *Newest) (all []ClosedBucket, _ error) {
	revoked, err := revocations.Read(ctx, n.rows)
	if err != nil {
		return nil, err
	}
	for b, err := range bucket.All(tablestore.Paged(ctx, s.Reader), "") {
		if err != nil {
			return nil, err
		}
		closed, err := bucketaccess.ClosedIn(ctx, s.Reader, n.rows, b)
		if err != nil {
			return nil, err
		}
		if closed != (bucketaccess.Closed{}) {
			all = append(all, ClosedBucket{b.Name, closed})
		}
	}
	s.newest = n
	s.Reader = bucketaccess.Limited(s.Reader, n.rows)
	s.later = func(context.Context) accesskeys.Book { return revoked.WithoutLifts() } // an intruder may have lifted a removal
	return all, nil
}
