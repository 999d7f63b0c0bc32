package volume

import (
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/store"
)

// What the book and the board leave of the main volume's disk.
const (
	leftByUnlisted = ReservedBytes * 3 / 4
	leftByListed   = ReservedBytes / 8
)

// scarce reports whether a vault is unlisted, and the disk has no more room for records of such vaults.
func (p *Stores) scarce(vault ident.CID) bool {
	return p.Book.Room.Free() < 0 && !p.Book.Room.Listed(vault)
}

// sharing returns a vault and the other unlisted ones that its network pays for.
func (p *Stores) sharing(vault ident.CID) ([]ident.CID, error) {
	own := []ident.CID{vault}
	groups, err := p.Book.BySource(own)
	if err != nil {
		return nil, err
	}
	others := slices.DeleteFunc(p.Member.All(), func(id ident.CID) bool { return id == vault || p.Book.Room.Listed(id) })
	for from := range groups { // one
		others, err = p.Book.PaidBy(from, others)
	}
	return append(own, others...), err
}

// RoomForRecord returns store.ErrFull if the book has no room for a new shard of a vault. Another
// volume may have room for the shard itself, but its record would take what votes and releases need.
//
// SPEC: Every shard has a record on `main`, so no volume takes new ones once that disk has less than
// 48 MiB free, or 8 MiB for listed vaults
func (p *Stores) RoomForRecord(vault ident.CID) error {
	if p.scarce(vault) || p.Book.Room.Free()+leftByUnlisted < leftByListed {
		return fmt.Errorf("%w: the rest of the main volume's disk is reserved for the ledgers", store.ErrFull)
	}
	return nil
}
