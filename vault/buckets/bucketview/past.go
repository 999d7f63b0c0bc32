package bucketview

import (
	"context"
	"time"

	"holdfast/bucket/tablestore"
	"holdfast/snapshot/restorer"
	"holdfast/vault/buckets/buckettree"
)

// Past returns the earlier states of a bucket, for a restore of this Table, which is of a time; zero means now. It is
// used before the Table is closed.
func (t *Table) Past(name string, restored time.Time) *restorer.Past {
	open := func(ctx context.Context, at time.Time, file string) (restorer.State, error) {
		path, prefix := Path{Bucket: name, Name: file}, t.below
		if key, ok := path.key(); ok {
			prefix = key
		}
		then, err := tablestore.SelectAt(ctx, t.ledger, at, t.dir, path.selection(prefix))
		if err != nil {
			return restorer.State{}, err
		}
		closeTable := func() { _ = then.Close() } // workFolder removes what stays
		tree, err := buckettree.Build(ctx, then, name, t.dir)
		if err != nil {
			closeTable()
			return restorer.State{}, err
		}
		closeBoth := func() {
			tree.Close()
			closeTable()
		}
		return restorer.State{Source: tree, Root: tree.Root, Close: closeBoth}, nil
	}
	return restorer.PastOfBucket(open, restored, true)
}
