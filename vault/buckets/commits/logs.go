package commits

import (
	"context"

	"holdfast/internal/ident"
	"holdfast/store/logs"
)

// Logs implements tablestore.Ledger. The holder stays valid when the charter or the grant changes.
func (l *Ledger) Logs(node ident.PublicKey) logs.Holder { return holder{l, node} }

// holder shows the newest credential with each call.
type holder struct {
	ledger *Ledger
	node   ident.PublicKey
}

func (h holder) now() logs.Holder { return h.ledger.reach(h.node).logs }

// Append implements logs.Holder.
func (h holder) Append(ctx context.Context, n logs.Name, offset int64, p []byte) error {
	return h.now().Append(ctx, n, offset, p)
}

// Fence implements logs.Holder.
func (h holder) Fence(ctx context.Context, lane ident.PublicKey, epoch uint64, order ident.Signed) error {
	return h.now().Fence(ctx, lane, epoch, order)
}

// List implements logs.Holder.
func (h holder) List(ctx context.Context, q logs.Query) (logs.Listing, error) {
	return h.now().List(ctx, q)
}

// Read implements logs.Holder.
func (h holder) Read(ctx context.Context, n logs.Name, offset, size int64) ([]byte, error) {
	return h.now().Read(ctx, n, offset, size)
}

// Close implements logs.Holder.
func (h holder) Close(ctx context.Context, n logs.Name, c logs.Closing) error {
	return h.now().Close(ctx, n, c)
}

// Put implements logs.Holder.
func (h holder) Put(ctx context.Context, nonce [16]byte, index int, descriptor, row []byte) error {
	return h.now().Put(ctx, nonce, index, descriptor, row)
}
