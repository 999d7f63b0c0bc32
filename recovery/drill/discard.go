package drill

import (
	"context"
	"sync"

	"holdfast/snapshot"
)

// As in a restore: files that are read at once, and how far the walk runs ahead of them.
const (
	workers = 4
	ahead   = 128
)

// discard reads files, which checks every chunk against its ID, and keeps nothing. Read, if set, is
// called after each chunk; without it, databases are checked too. The error is that of listing the files.
func (r *reading) discard(ctx context.Context, v view, list files, count *snapshot.Counters, read func()) error {
	jobs := make(chan file, ahead)
	var group sync.WaitGroup
	for range workers {
		group.Go(func() {
			for f := range jobs {
				isDatabase, err := discardFile(ctx, v, f, count, read)
				if err != nil && ctx.Err() == nil {
					r.fail(v.Snapshot, f.path, err)
				} else if isDatabase && read == nil {
					r.checkStored(ctx, v, f.path)
				}
			}
		})
	}
	defer group.Wait()
	defer close(jobs)
	return list(ctx, func(f file) error {
		f.node.Expect(v)
		jobs <- f
		return ctx.Err()
	})
}

func discardFile(ctx context.Context, src snapshot.Source, f file, count *snapshot.Counters, read func()) (isDatabase bool, err error) {
	first := mayBeDatabase(f.node.Size)
	err = snapshot.Chunks(ctx, src, &f.node, func(_ snapshot.Row, plain []byte) error {
		isDatabase, first = isDatabase || first && snapshot.IsDatabase(plain), false
		count.Bytes.Add(int64(len(plain)))
		if read != nil {
			read()
		}
		return ctx.Err()
	})
	if err == nil {
		count.Files.Add(1)
		count.Spared.Add(f.node.Size - f.node.DataSize())
	}
	return isDatabase, err
}
