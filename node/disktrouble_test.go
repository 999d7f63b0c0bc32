package node

import (
	"context"
	"errors"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// Law: an error that no probe meets is told before the request is refused, and counts only for a while.
func TestAnErrorOfTheLedgersCountsAgainstTheDisk(t *testing.T) {
	t.Parallel()
	var told atomic.Pointer[error]
	n, err := Open(t.Context(), newNode(t, "anna"), Options{OnProbe: func(fault error) { told.Store(&fault) }})
	must(t, err)
	ctx, cancel := context.WithCancel(context.Background())
	l := &live{n, t, cancel, make(chan error, 1)}
	go func() { l.done <- n.Run(ctx) }()
	t.Cleanup(l.end)

	n.noteDiskError(t.Context(), syscall.EBADMSG)
	if fault := told.Load(); fault == nil || !errors.Is(*fault, syscall.EBADMSG) {
		t.Errorf("the probe has told %v", fault)
	}
	n.diskError.Store(&datedError{syscall.EBADMSG, time.Now().Add(-diskErrorLasts)})
	if err := n.diskTrouble(); err != nil {
		t.Errorf("an old error still counts: %v", err)
	}
}
