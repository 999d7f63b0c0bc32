package snapshot

import (
	"context"
	"io"

	"holdfast/snapshot/pieces"
)

// This file recognizes the files whose changed chunks a backup has cut into pieces.

// hasPieces reports whether a row before the last is shorter than the chunker makes any.
func hasPieces(rows []byte) bool {
	for i := range len(rows)/RowSize - 1 {
		if pieces.IsSmall(RowAt(rows, i).Length) {
			return true
		}
	}
	return false
}

// mostOwnPieces is how many rows a file with pieces keeps in its node.
const mostOwnPieces = 16

// SetRowsApart is SetRows, but keeps the rows of a file with pieces out of its folder's listing. That is
// stored again whenever anything in the folder changes, and a chunk list only when the file's content does.
//
// SPEC: A file with pieces and more than 16 chunks gets a chunk list
func (n *Node) SetRowsApart(ctx context.Context, sink Sink, rows []byte) error {
	if len(rows) > mostOwnPieces*RowSize && hasPieces(rows) {
		return n.listRows(ctx, sink, rows)
	}
	return n.SetRows(ctx, sink, rows)
}

// ForRows returns the context in which to ask a Source for some of a file's rows. It tells the source of pieces.
func ForRows(ctx context.Context, rows []byte) context.Context {
	if hasPieces(rows) {
		return pieces.Reading(ctx)
	}
	return ctx
}

// splitter is a Store that can keep a database in pieces.
type splitter interface {
	SplitFile(ctx context.Context, r io.Reader) (Content, error)
}

// cutterFor returns what stores a file's data in another vault.
func (c *copying) cutterFor(ctx context.Context, n *Node) func(context.Context, io.Reader) (Content, error) {
	to, canSplit := c.To.(splitter)
	if !canSplit || !c.KeepPieces {
		return c.To.File
	}
	found := false
	_ = Rows(ctx, c.From, n, func(rows []byte) error { // reading the file meets the same error
		found = found || hasPieces(rows)
		return nil
	})
	if !found {
		return c.To.File
	}
	return to.SplitFile
}
