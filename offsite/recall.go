package offsite

import (
	"errors"
	"slices"

	"holdfast/internal/ident"
	"holdfast/offsite/destination"
	"holdfast/offsite/layout"
	"holdfast/placement/holdings"
)

// Recollection is what this machine remembers of the segments in a copy.
type Recollection struct {
	Away bool // the copy is on a disk that is not connected now

	record destination.Record
	inv    *inventory // nil if the copy is gone
}

// Recall reads a copy's inventory, and looks for its disk. It asks no provider.
func Recall(c Config, r destination.Record) Recollection {
	isGone, found := r.IsGone() || r.HasEnded(c.now()), Recollection{record: r}
	if r.Address.IsFolder() {
		disk, err := findDisk(c, r, 0)
		if err == nil {
			disk.Close()
		}
		isThere := err == nil || errors.Is(err, errUnmarked)
		isGone, found.Away = isGone && !isThere || errors.Is(err, ErrWiped), !isThere
	}
	if !isGone {
		found.inv = loadInventory(c.Book().InventoryFile(r.ID), c.Profile.Vault) // without it, the copy may have anything
	}
	return found
}

// Has says whether the copy has the k data rows of a segment. A row that its spare may mend is unknown, until a run has tried.
func (r Recollection) Has(segment ident.CID, k int) holdings.Knowledge {
	if r.inv == nil || slices.Contains(r.record.Healing.BeyondIDs, segment) {
		return holdings.Gone
	}
	worst := holdings.Remembered
	for row := range k {
		shard := layout.Object{Kind: layout.Shard, ID: segment, Number: row}
		it := r.inv.get(shard)
		mayBeMended := r.inv.get(shard.AsSpare()).condition() > damaged
		switch {
		case it != nil && it.Kept != nil:
		case !r.inv.Listed, it.condition() == waiting, mayBeMended:
			worst = holdings.Unknown
		default:
			return holdings.Gone
		}
	}
	return worst
}
