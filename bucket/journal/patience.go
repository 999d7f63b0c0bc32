package journal

import (
	"context"
	"errors"
	"time"
)

// patience is how long a patient call waits for the end of a stall.
const patience = 4 * time.Minute

type patientKey struct{}

// Patiently returns a context whose calls wait for the holders to return, where others get ErrStalled at once.
// Their records stay queued meanwhile, so nothing is sent twice.
func Patiently(ctx context.Context) context.Context {
	return context.WithValue(ctx, patientKey{}, true)
}

// Impatiently undoes Patiently.
func Impatiently(ctx context.Context) context.Context {
	return context.WithValue(ctx, patientKey{}, nil)
}

// refusalFor is Refusal, after a patient call has waited for the end of a stall. The lock is held.
//
// SPEC: While too few holders answer, each transaction of a rewind waits for up to four minutes, unless the writer restarts.
func (w *Writer) refusalFor(ctx context.Context) error {
	passed := func() bool {
		err := w.Refusal()
		return !errors.Is(err, ErrStalled) && (err != nil || w.Fresh())
	}
	if ctx.Value(patientKey{}) != nil && !passed() {
		ctx, cancel := context.WithTimeout(ctx, patience)
		defer cancel()
		_ = w.await(ctx, passed) // the refusal tells the caller
	}
	return w.Refusal()
}
