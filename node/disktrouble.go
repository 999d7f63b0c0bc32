package node

import (
	"context"
	"time"

	"holdfast/internal/system/diskfault"
)

// This file holds what a node knows against its main disk. A probe writes one small file, so it misses a disk that
// fails only in places, such as under the ledgers.

// diskErrorLasts is how long one error counts against the disk.
const diskErrorLasts = time.Minute

type datedError struct {
	err error
	at  time.Time
}

// noteDiskError lets the node's program know of an error before the client that has met it asks for the cause.
func (n *Node) noteDiskError(ctx context.Context, err error) {
	isKnown := n.recentDiskError() != nil
	n.diskError.Store(&datedError{err, time.Now()})
	if !isKnown {
		n.probeNow(ctx)
	}
}

func (n *Node) recentDiskError() error {
	last := n.diskError.Load()
	if last == nil || time.Since(last.at) >= diskErrorLasts {
		return nil
	}
	return last.err
}

// diskTrouble returns what is wrong with the main disk; nil if it works, or is only full.
func (n *Node) diskTrouble() error {
	if fault := n.volume.Fault(); fault != nil {
		return fault
	}
	if why := n.volume.Paused(); diskfault.Of(why).IsBroken() {
		return why
	}
	return n.recentDiskError()
}
