// Package priority lets single goroutines run at a lower priority than the rest of the process. It never lowers the whole
// process, whose children would inherit that, and which could not return to the normal priority without root.
// It knows nothing of jobs or backups.
package priority

import (
	"context"
	"runtime"
)

type lowKey struct{}

// WithLow returns a context under which Lower takes effect.
func WithLow(ctx context.Context) context.Context { return context.WithValue(ctx, lowKey{}, true) }

// Lower gives the calling goroutine a thread of lower priority, if the context asks for that. It holds until the goroutine ends,
// so that goroutine must start no process. Other goroutines keep their priority, also those that it starts.
func Lower(ctx context.Context) {
	if !supported || ctx.Value(lowKey{}) == nil {
		return
	}
	runtime.LockOSThread() // never unlocked: the thread ends with the goroutine
	lowerThread()
}
