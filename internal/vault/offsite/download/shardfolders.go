package download

import (
	"context"
	"fmt"
	"path"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/vault/offsite/layout"
)

// This file lists the shards of a large copy only where they are needed. The listing of a TiB takes about 60 MB.

// shortLedger is the size up to which all is listed anyway. The shards' listing then takes about a MB at most.
const shortLedger = 96 << 10

// list returns what it has found so far with an error.
func (c *Copy) list(ctx context.Context) (*listing, error) {
	if !c.cfg.Little {
		return list(ctx, c.cfg.Store, c.cfg.AsOf)
	}
	l := &listing{vaults: map[ident.CID]*stored{}, isOfLedgers: true}
	if err := l.addFolder(ctx, c.cfg.Store, layout.Ledgers, c.cfg.AsOf); err != nil {
		return l, err
	}
	var bytes int64
	for _, s := range l.vaults {
		s.each(func(u Upload) { bytes += u.Bytes })
	}
	if bytes <= shortLedger {
		return list(ctx, c.cfg.Store, c.cfg.AsOf)
	}
	return l, l.addFolder(ctx, c.cfg.Store, layout.SpareLedgers, c.cfg.AsOf)
}

// HasListedAll reports whether Total and Uploads count the shards too.
func (c *Copy) HasListedAll() bool { return !c.isOfLedgers }

// settleShards is called after takeLedger. Only a listing of all shards shows those of a lost entry.
func (c *Copy) settleShards(ctx context.Context) error {
	switch {
	case !c.isOfLedgers:
	case c.mayLackEntry():
		all, err := list(ctx, c.cfg.Store, c.cfg.AsOf)
		if err != nil {
			return fmt.Errorf("list the copy: %w", err)
		}
		c.listing = all
	default:
		c.of(c.Vault).shards = &shardFolders{listed: map[shardFolder]func() *stored{}, list: func(o layout.Object) *stored {
			// Verified entries name these shards by their hashes, so their times do not matter.
			l := &listing{vaults: map[ident.CID]*stored{}}
			if err := l.addFolder(ctx, c.cfg.Store, path.Dir(o.Name(c.Vault))+"/", time.Time{}); err != nil {
				c.endOn(ctx, fmt.Errorf("list the copy: %w", err))
			}
			return l.of(c.Vault)
		}}
	}
	return nil
}

// shardFolders has the listings of the folders that were needed. It is safe for concurrent use.
type shardFolders struct {
	list func(layout.Object) *stored // the folder that has it

	mu     sync.Mutex
	listed map[shardFolder]func() *stored
}

// shardFolder is one of the 256 folders of a vault's shards, or of their spares.
type shardFolder struct {
	first byte // of the segments' digests
	spare bool
}

func (f *shardFolders) versionsOf(o layout.Object) []version {
	name := shardFolder{o.ID.Hash()[0], o.Spare}
	f.mu.Lock()
	listed := f.listed[name]
	if listed == nil {
		listed = sync.OnceValue(func() *stored { return f.list(o) })
		f.listed[name] = listed
	}
	f.mu.Unlock()
	return listed().versions[o]
}
