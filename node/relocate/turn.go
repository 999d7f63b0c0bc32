package relocate

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"
)

// This file holds how several nodes that move at once leave the vaults their quorum.
//
// SPEC: A move announces its absence first, and then checks that the vaults can do without the node.
//
// Of two moves, the one that announces later therefore sees the other. If each sees the other, both withdraw, and
// try again after random pauses.

const (
	turnTries = 4
	// turnPause limits the first pause. Each later limit is twice as long.
	turnPause = 4 * time.Second
)

// A Presence is a running node as the other nodes see it.
type Presence interface {
	// CanStop returns nil if the vaults can do without the node, and without all that have announced an absence.
	CanStop(ctx context.Context) error
	// Announce tells the other nodes that the node will be absent, before the next CanStop asks them.
	Announce(ctx context.Context) error
	// Withdraw takes back what Announce has done, also after that has failed.
	Withdraw() error
}

// TakeTurn returns nil when the node's absence is announced, and the node may stop. After an error it is withdrawn.
func TakeTurn(ctx context.Context, node Presence) error {
	if err := node.CanStop(ctx); err != nil { // an announcement in vain would hold up other moves
		return err
	}
	err := claimTurn(ctx, node)
	for try := 1; err != nil && try < turnTries; try++ {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(rand.N(turnPause << (try - 1))):
		}
		if err = node.CanStop(ctx); err == nil {
			err = claimTurn(ctx, node)
		}
	}
	return err
}

func claimTurn(ctx context.Context, node Presence) error {
	err := node.Announce(ctx)
	if err == nil {
		err = node.CanStop(ctx)
	}
	if err != nil {
		return errors.Join(err, node.Withdraw())
	}
	return nil
}
