package logstore

import (
	"context"

	"holdfast/internal/format/logs"
	"holdfast/internal/ident"
)

// Append is Extend without a gap. Other programs can reach it through a node's volume.
//
// Deprecated: use [Store.Extend].
func (s *Store) Append(ctx context.Context, vault ident.CID, n logs.Name, offset int64, p []byte, admit Admit) error {
	return s.Extend(ctx, vault, Appending{Log: n, Offset: offset, Bytes: p}, admit)
}
