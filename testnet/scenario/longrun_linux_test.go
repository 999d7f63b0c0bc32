//go:build slow

package scenario

import (
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"testing"

	"holdfast/bucket"
	"holdfast/bucket/tablestore"
	"holdfast/internal/dev/effort"
	"holdfast/testnet"
)

// Each commit appends one chunk of a base that has eight. The gateway is killed within the base, or after it.
func TestDisksGiveATableWhoseBaseTookSeveralCommits(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	for _, commits := range []int{2, 9} {
		r := bucketRuins{T: t, dir: t.TempDir()}
		tellLongRun(t, r.dir, commits)
		r.on(1, 3).wantFromBoth(true, "last", "shop")
	}
}

func tellLongRun(t *testing.T, dir string, commits int) {
	s := &bucketStory{t: t, dir: dir, files: map[string][]byte{}, noise: rand.NewChaCha8([32]byte{53})}
	var err error
	s.net, err = testnet.InProcess(t.Context(), testnet.Config{Dir: filepath.Join(dir, "net"), Nodes: 4, Operators: 4})
	must(t, err)
	defer func() { must(t, s.net.Down(context.Background())) }()
	s.create()
	s.open("office", tablestore.Config{})
	for batch := range 8 {
		var items []bucket.Item
		for i := range 950 {
			items = append(items, bucket.Item{Key: fmt.Sprintf("%d/%01000d", batch, i)})
		}
		s.again(func(ctx context.Context) error { return bucket.PutMany(ctx, s.store, "bulk", items) })
	}
	for _, key := range []string{"stays", "replaced", "gone"} {
		s.put("shop", key, key, s.random(1000))
	}
	s.kill()
	s.open("office", tablestore.Config{CommitAfter: 1 << 20})
	s.commit()
	s.remove("shop", "gone", "gone")
	for range commits - 1 {
		s.put("shop", "replaced", "replaced", s.random(1000))
		s.commit()
	}
	s.mark("last")
	wait(t, "all rows", func() bool { return len(s.store.Stats().Behind) == 0 })
	s.kill()
}
