package offline

import (
	"context"
	"time"

	"holdfast/snapshot/restorer"
)

// BucketPast returns the earlier states of a bucket that is restored as it was at a time; zero means the newest state.
// Disks have no cheap way to one key, so each state is read whole.
func (v *Vault) BucketPast(name string, restored time.Time) *restorer.Past {
	open := func(ctx context.Context, at time.Time, _ string) (restorer.State, error) {
		then, err := v.Table(ctx, at)
		if err != nil {
			return restorer.State{}, err
		}
		tree, err := then.Tree(ctx, name)
		if err != nil {
			then.Close()
			return restorer.State{}, err
		}
		closeBoth := func() {
			tree.Close()
			then.Close()
		}
		return restorer.State{Source: tree, Root: tree.Root, Close: closeBoth}, nil
	}
	return restorer.PastOfBucket(open, restored, false)
}
