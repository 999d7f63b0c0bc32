package node

import (
	"context"
	"time"

	"holdfast/internal/system/diskfault"
)

// This file holds what a node knows against its main disk. A probe writes one small file, so it misses a disk that
// fails only under the ledgers.

// ledgerErrorLasts is how long one error of the ledgers counts against their disk.
const ledgerErrorLasts = time.Minute

type datedError struct {
	err error
	at  time.Time
}

// noteLedgerError lets the node's program know of an error before the client that has met it asks for the cause.
func (n *Node) noteLedgerError(ctx context.Context, err error) {
	isKnown := n.recentLedgerError() != nil
	n.ledgerError.Store(&datedError{err, time.Now()})
	if !isKnown {
		n.probeNow(ctx)
	}
}

func (n *Node) recentLedgerError() error {
	last := n.ledgerError.Load()
	if last == nil || time.Since(last.at) >= ledgerErrorLasts {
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
	return n.recentLedgerError()
}
