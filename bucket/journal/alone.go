package journal

import "context"

// aloneKey marks the context of the call that has the journal to itself.
type aloneKey struct{}

// Alone puts what write adds through its context into logs that have nothing else, and returns when that is durable.
// All other calls that add or flush wait meanwhile, so write must have its bytes at hand.
func (w *Writer) Alone(ctx context.Context, write func(context.Context) error) error {
	w.mu.Lock()
	if err := w.admit(ctx, brimBatch); err != nil {
		w.mu.Unlock()
		return err
	}
	w.alone = true
	w.mu.Unlock()
	defer func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.alone = false
		w.broadcast()
	}()
	ctx = context.WithValue(ctx, aloneKey{}, w)
	if _, err := w.EndLog(ctx); err != nil {
		return err
	}
	if err := write(ctx); err != nil {
		return err
	}
	_, err := w.EndLog(ctx)
	return err
}

// excludes reports whether another call has the journal to itself. The lock is held.
func (w *Writer) excludes(ctx context.Context) bool { return w.alone && ctx.Value(aloneKey{}) != w }
