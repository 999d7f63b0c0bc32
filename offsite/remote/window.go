package remote

import (
	"context"
	"sync"
)

// widest is more requests than any caller sends at once.
const widest = 1024

// window limits how many requests are on their way. It halves after a setback, and grows by one with each
// windowful of answers.
type window struct {
	mu     sync.Mutex
	size   float64
	active int
	left   chan struct{} // is closed when a request leaves
}

func newWindow() *window { return &window{size: widest, left: make(chan struct{})} }

func (w *window) enter(ctx context.Context) error {
	for ctx.Err() == nil {
		w.mu.Lock()
		hasRoom, left := w.active < int(w.size), w.left
		if hasRoom {
			w.active++
		}
		w.mu.Unlock()
		if hasRoom {
			return nil
		}
		select {
		case <-left:
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}

func (w *window) leave() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.active--
	close(w.left)
	w.left = make(chan struct{})
}

func (w *window) narrow() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.size = max(1, min(w.size, float64(w.active))/2)
}

func (w *window) widen() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.size = min(widest, w.size+1/w.size)
}
