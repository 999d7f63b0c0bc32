package atonce

import (
	"context"
	"fmt"

	"holdfast/internal/remedy"
	"holdfast/vault/catalog"
)

// This file holds the limit on what a command reads for its advice on space.

// The cost of a search is counted in entries of folders.
const (
	mostSearched  = 100_000
	snapshotCost  = 200     // of opening one
	bytesPerEntry = 1 << 20 // of the vault's space: its chunks are looked up
)

// tooLargeToSearch keeps the later steps from reading the trees of a large vault, and names the command that reads them.
func (v *adviser) tooLargeToSearch(ctx context.Context) (bool, error) {
	all, err := v.session.Catalog.Snapshots(ctx, catalog.Filter{Objects: true})
	if err != nil || len(all) == 0 {
		return false, err
	}
	cost := v.used / bytesPerEntry
	for _, snap := range all {
		stats := snap.Info.Stats
		cost += snapshotCost + min(stats.Files, mostSearched) + min(stats.Dirs, mostSearched) + min(stats.Others, mostSearched)
	}
	if cost <= mostSearched {
		return false, nil
	}
	if !v.isMeasured {
		v.say("deleted data may be stored together with data that stays; to measure it, which can take a while: %v",
			remedy.Command{"compact", "--max-unused", fmt.Sprintf("%d%%", int(leastMaxUnused))})
	}
	v.sayHowToRewrite()
	return true, nil
}
