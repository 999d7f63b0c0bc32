package memvault

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"holdfast/bucket/tablestore"
	"holdfast/erasure"
	"holdfast/internal/ident"
)

// OnDisk is a Client for benchmarks. Its committed data rows are in files, so that the heap is the gateway's.
type OnDisk struct {
	*Client
	Dir string
}

func (d OnDisk) path(segment ident.CID, row int) string {
	return filepath.Join(d.Dir, fmt.Sprint(segment.Hex(), "-", row))
}

// Sync implements tablestore.Ledger.
func (d OnDisk) Sync(ctx context.Context) (tablestore.Standing, error) {
	s, err := d.Client.Sync(ctx)
	for i := range s.Commits {
		s.Commits[i].Released = false
	}
	return s, err
}

// Commit implements tablestore.Ledger.
func (d OnDisk) Commit(ctx context.Context, draft tablestore.Draft) (tablestore.Commit, error) {
	draft.Needs = nil
	c, err := d.Client.Commit(ctx, draft)
	for _, closed := range draft.Closed {
		segment := ident.SumDagCBOR(closed.Descriptor)
		descriptor, _ := erasure.ParseDescriptor(closed.Descriptor) // Commit has parsed it
		p := make([]byte, descriptor.RowSize())
		for row := range descriptor.Code().K {
			err = errors.Join(err, d.Client.ReadRow(ctx, segment, row, 0, p), os.WriteFile(d.path(segment, row), p, 0o600))
		}
	}
	d.vault.Release(func(Entry) bool { return true })
	return c, err
}

// ReadRow implements tablestore.Ledger.
func (d OnDisk) ReadRow(ctx context.Context, segment ident.CID, row int, offset int64, dst []byte) error {
	if d.Client.ReadRow(ctx, segment, row, offset, dst) == nil { // Commit has not moved it yet
		return nil
	}
	f, err := os.Open(d.path(segment, row))
	if err != nil {
		return err
	}
	defer f.Close()
	_, err = f.ReadAt(dst, offset)
	return err
}
