package shardrpc

import (
	"context"
	"io"
)

type unprovenKey struct{}

// Unproven lets calls of Range with this context do without the proof. Their bytes are then not verified, by the
// holder or by Range, and the caller must check them in another way. Older holders still send the proof.
func Unproven(ctx context.Context) context.Context {
	return context.WithValue(ctx, unprovenKey{}, true)
}

// BareSession is a Session that also serves ranges without proofs.
type BareSession interface {
	// Bare writes the n bytes at off as they are stored, to a peer that may use Get.
	Bare(ctx context.Context, ref Ref, w io.Writer, off, n int64) error
}
