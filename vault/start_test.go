package vault

import (
	"context"
	"sync"

	"holdfast/testnet"
)

var starting sync.Mutex

// StartNetwork is testnet.InProcess for parallel tests. A network chooses its ports some time
// before it listens on them, so two that start at once could choose the same.
func StartNetwork(ctx context.Context, c testnet.Config) (*testnet.Network, error) {
	starting.Lock()
	defer starting.Unlock()
	return testnet.InProcess(ctx, c)
}
