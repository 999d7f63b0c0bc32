package bucketview

import (
	"cmp"
	"errors"

	"holdfast/bucket/tablestore"
	"holdfast/p2p/poll"
	"holdfast/vault/buckets/commits"
	"holdfast/vault/replica"
)

// WithLedger is OpenWith for a caller that reads more than one table. Dir is for its temporary files.
func WithLedger(rep *replica.Replica, st poll.Standing, read func(l tablestore.Ledger, dir string) error) error {
	l := commits.AsOf(rep, st)
	defer l.Close()
	err := read(l, workFolder(rep))
	if errors.Is(err, tablestore.ErrNoTable) {
		return cmp.Or(st.Enough(), err)
	}
	return Classified(rep, err)
}
