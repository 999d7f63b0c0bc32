package restorer

import (
	"cmp"
	"context"
	"os"

	"holdfast/internal/system/directio"
	"holdfast/snapshot"
)

// One file at a time has many buffers, so that decryption goes on during a flush.
const fewBuffers, manyBuffers = 2, 6

// fillLarge writes a large file without holes into an empty f, past the page cache. If the
// source fails, f holds all that has arrived, so that the next run can continue.
func (r *restoring) fillLarge(ctx context.Context, f *os.File, n *snapshot.Node, src snapshot.Source) error {
	buffers := fewBuffers
	if r.deep.TryLock() {
		defer r.deep.Unlock()
		buffers = manyBuffers
	}
	w := directio.NewWriter(f, buffers)
	var written int64
	err := snapshot.PlaceContent(ctx, src, n, func(_ int64, p []byte) error {
		k, err := w.Write(p)
		written += int64(k)
		r.back.Wrote(int64(k)) // the disk has a cache of its own
		r.count.Bytes.Add(int64(k))
		return onTarget(err)
	})
	err = cmp.Or(onTarget(w.Finish()), err)
	r.count.Spared.Add(n.Size - written)
	return err
}
