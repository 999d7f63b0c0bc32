package bucketloss

import (
	"context"

	"holdfast/snapshot/loss"
)

// This file holds how the new vault of a move takes the old one's losses over.

// Suspend forgets what the buckets have held, so that nothing that goes before the next look is a loss. It returns the book.
func (w *Watch) Suspend(ctx context.Context) (loss.Book, error) {
	w.lock()
	defer w.mu.Unlock()
	err := w.load(ctx)
	for _, b := range w.buckets {
		*b = tracked{}
	}
	return w.book.Clone(), err
}

// Adopt replaces the book.
func (w *Watch) Adopt(ctx context.Context, book loss.Book) error {
	w.lock()
	defer w.mu.Unlock()
	if err := w.load(ctx); err != nil {
		return err
	}
	w.book = book
	w.book.Rank()
	return w.saveBook(ctx)
}
