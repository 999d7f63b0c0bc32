package node

import (
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/backupwatch"
	"holdfast/node/volume"
)

// CatalogStatus is how far a member's ledger of a vault is: what was backed up, released
// and decided, in all of its lanes.
type CatalogStatus struct {
	Entries int64     `json:"entries"` // that are certified
	Lanes   int64     `json:"lanes"`   // that have any: the owner's, and one for each device that has added something
	Newest  time.Time `json:"newest"`  // when the newest was made, by its device's clock; zero for none
}

// catalog is a CatalogStatus, and the heads for which it stays true.
type catalog struct {
	CatalogStatus
	heads []ident.CID // nil if it depends on the time too

	backups *backupwatch.History // nil until it has been read
}

// catalogOf reads the head of every lane, unless these are the heads of the last time. A device's clock decides
// nothing: what it says is later than now was made now.
func catalogOf(p *volume.Stores, vault ident.CID, now time.Time, last catalog) (c catalog, err error) {
	heads, err := p.Member.LaneHeads(vault)
	if err != nil {
		return c, err
	}
	for _, h := range heads {
		if h.Height > 0 {
			c.Entries, c.Lanes, c.heads = c.Entries+h.Height, c.Lanes+1, append(c.heads, h.Entry)
		}
	}
	if c.heads != nil && slices.Equal(c.heads, last.heads) && !last.Newest.After(now) {
		return last, nil
	}
	for _, head := range c.heads {
		link, err := p.Member.Entry(vault, head)
		if err != nil {
			return c, err
		}
		e, err := ledger.ReadEntry(link.Entry)
		if err != nil {
			return c, err
		}
		if made := ledger.Time(e.Clock); made.After(c.Newest) {
			c.Newest = made
		}
	}
	if c.Newest.After(now) {
		c.Newest, c.heads = ledger.Time(ledger.Millis(now)), nil
	}
	return c, nil
}
