package directio

import (
	"errors"
	"sync/atomic"
	"testing"
)

// The disk is given work as soon as there is enough of it, and the rest at the end.
func TestWriteBack(t *testing.T) {
	flushed := make(chan struct{})
	w := NewWriteBack(func() error { flushed <- struct{}{}; return nil })
	done := make(chan error)
	go func() { done <- w.Run() }()
	for range 3 {
		w.Wrote(writeBackEvery / 2)
		select {
		case <-flushed:
			t.Fatal("half of what is enough was enough")
		default:
		}
		w.Wrote(writeBackEvery / 2)
		<-flushed // before Close
	}
	w.Wrote(1)
	w.Close()
	<-flushed
	if err := <-done; err != nil {
		t.Error(err)
	}
}

// A disk that is slower than the restore never holds it up, and is not asked for
// more flushes than it can do.
func TestWriteBackIsSlow(t *testing.T) {
	var flushes atomic.Int64
	begun, on := make(chan struct{}, 100), make(chan struct{})
	w := NewWriteBack(func() error { flushes.Add(1); begun <- struct{}{}; <-on; return nil })
	done := make(chan error)
	go func() { done <- w.Run() }()
	w.Wrote(writeBackEvery)
	<-begun
	for range 50 {
		w.Wrote(writeBackEvery)
	}
	w.Close()
	close(on)
	if err := <-done; err != nil || flushes.Load() != 3 {
		t.Errorf("%d flushes: %v", flushes.Load(), err)
	}
}

// The system tells of a failed write once: the restore fails whichever flush it is.
func TestWriteBackFails(t *testing.T) {
	full := errors.New("no space left")
	n := 0
	flushed := make(chan struct{}, 2)
	w := NewWriteBack(func() error {
		flushed <- struct{}{}
		if n++; n == 1 {
			return full
		}
		return nil
	})
	done := make(chan error)
	go func() { done <- w.Run() }()
	w.Wrote(writeBackEvery)
	<-flushed
	w.Close()
	if err := <-done; !errors.Is(err, full) {
		t.Error(err)
	}
	(*WriteBack)(nil).Wrote(writeBackEvery) // nobody waits for the disk
}
