package snapshot

import (
	"cmp"
	"context"
	"os"

	"holdfast/internal/direct"
)

// fillLarge writes a large file without holes into an empty f, past the page cache. If the
// source fails, f holds all that has arrived, so that the next run can continue.
func (r *restoring) fillLarge(ctx context.Context, f *os.File, n *Node) error {
	w := direct.NewWriter(f)
	var written int64
	err := placeContent(ctx, r.src, n, func(_ int64, p []byte) error {
		k, err := w.Write(p)
		written += int64(k)
		r.count.Bytes.Add(int64(k))
		return onTarget(err)
	})
	err = cmp.Or(onTarget(w.Finish()), err)
	r.back.wrote(written)
	r.count.Spared.Add(n.Size - written)
	return err
}
