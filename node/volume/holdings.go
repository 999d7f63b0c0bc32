package volume

import (
	"context"
	"maps"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/book"
	"holdfast/store"
)

// Holdings says what takes the space of a node's volumes, in bytes.
type Holdings struct {
	Volumes []Status `json:"volumes"`
	Logs    int64    `json:"logs"` // of buckets, that are in no commit yet; they lie on the main volume

	// Leftovers are the shards that no certified entry names: those of backups that have failed or are still running.
	Leftovers      int64     `json:"leftovers"`
	LeftoversUntil time.Time `json:"leftovers_until,omitzero"` // when the last of them may be removed

	Uploads []Upload `json:"uploads,omitempty"` // of the last hour
}

// Upload says that a device has sent shards lately.
type Upload struct {
	Vault     ident.CID       `json:"vault"`
	Device    ident.PublicKey `json:"device"`
	Open      bool            `json:"open"`      // some of them count among the leftovers
	Connected bool            `json:"connected"` // the device still is; only the node knows that
}

// uploadLasts is how long after its last shard a backup may still be running, as while it passes unchanged files.
const uploadLasts = time.Hour

// Holdings reads the record of every shard.
func (v *Volume) Holdings(ctx context.Context) (h Holdings, _ error) {
	err := v.Use(ctx, func(p *Stores) error {
		h.Logs = p.logged.Load()
		return p.countLeftovers(ctx, &h, v.Now())
	})
	h.Volumes = v.Status(ctx)
	return h, err
}

func (p *Stores) countLeftovers(ctx context.Context, h *Holdings, now time.Time) error {
	uploads := map[book.Account]Upload{}
	ofLogs := map[store.Key]bool{}
	for _, vault := range p.Logs.Vaults() {
		for _, c := range p.Logs.Pending(vault) {
			ofLogs[c.Shard] = true
		}
	}
	for e, err := range p.Book.Scan() {
		if err != nil {
			return err
		}
		isNamed := e.Certified || e.Trashed || p.Certified(e.Key.Vault, e.Key.Segment)
		if sent := ledger.Time(e.Until).Add(-book.Hold); now.Sub(sent) < uploadLasts && !ofLogs[e.Key] {
			by := book.Account{Vault: e.Key.Vault, Device: e.Device}
			uploads[by] = Upload{Vault: by.Vault, Device: by.Device, Open: uploads[by].Open || !isNamed}
		}
		if isNamed {
			continue
		}
		if ofLogs[e.Key] {
			h.Logs += e.Size
			continue
		}
		if h.Leftovers += e.Size; ledger.Time(e.Until).After(h.LeftoversUntil) {
			h.LeftoversUntil = ledger.Time(e.Until)
		}
	}
	h.Uploads = slices.Collect(maps.Values(uploads))
	return ctx.Err()
}
