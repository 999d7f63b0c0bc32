package bucketview

import (
	"cmp"
	"context"
	"sync"

	"holdfast/bucket"
	"holdfast/bucket/roots"
	"holdfast/bucket/table"
	"holdfast/vault/datakind"
)

// This file names the versions and IPFS roots that need the chunks which a check could not read.

// fate is what a check has found of some content. A higher one is worse.
type fate int

const (
	readable fate = iota
	outOfReach
	lost
)

func (c *checking) fateOf(chunks []table.Chunk) (worst fate) {
	for _, chunk := range chunks {
		switch l := c.log(chunk.Log); {
		case l.lost, c.failed[chunk.Place]:
			return lost
		case l.failed:
			worst = outOfReach
		}
	}
	return worst
}

func (c *checking) name(ctx context.Context) error {
	for v, err := range Versions(ctx, c.set) {
		if err != nil {
			return err
		}
		f := lost
		if chunks, err := v.Content(); err == nil {
			f = c.fateOf(chunks)
		}
		d := datakind.Damage{Kind: datakind.BucketObjects, Bucket: v.Bucket, Name: v.Key}
		if v.Version() != bucket.Null || !v.Served() {
			d.ID = string(v.Version())
		}
		if v.Locked {
			d.Kind = datakind.LockedVersions
		}
		if d.Lost = f == lost; f != readable {
			c.Found(d)
		}
	}
	return c.nameRoots(ctx)
}

func (c *checking) nameRoots(ctx context.Context) error {
	worst := readable
	for o, err := range roots.Objects(ctx, c.table, "") {
		if err != nil {
			return err
		}
		worst = max(worst, c.fateOf(o.Chunks))
	}
	if worst == readable {
		return nil
	}
	all, err := roots.List(ctx, c.table)
	for i := 0; i < len(all) && err == nil; i++ {
		f := worst
		if c.Incomplete != nil {
			f, err = c.fateOfRoot(ctx, all[i])
		}
		if f != readable && err == nil {
			c.Found(datakind.Damage{Kind: datakind.IPFSRoots, Name: all[i].Name, ID: all[i].CID.String(), Lost: f == lost})
		}
	}
	return err
}

// fateOfRoot walks the root in a table that lacks the damaged blocks, and returns the worst of those that it has met.
func (c *checking) fateOfRoot(ctx context.Context, root roots.Root) (fate, error) {
	without := &withoutDamage{Reader: c.table, check: c}
	incomplete, err := c.Incomplete(ctx, without, root)
	if !incomplete {
		return readable, err
	}
	return cmp.Or(without.met, lost), err
}

// withoutDamage is a table in which Get does not find a row with damaged content.
type withoutDamage struct {
	table.Reader

	mu    sync.Mutex
	check *checking
	met   fate
}

func (w *withoutDamage) View(ctx context.Context, read func(table.View) error) error {
	return w.Reader.View(ctx, func(v table.View) error { return read(undamagedView{v, w}) })
}

type undamagedView struct {
	table.View
	of *withoutDamage
}

func (v undamagedView) Get(key []byte) (table.Row, bool, error) {
	row, found, err := v.View.Get(key)
	v.of.mu.Lock()
	defer v.of.mu.Unlock()
	if f := v.of.check.fateOf(row.Chunks); f != readable {
		v.of.met = max(v.of.met, f)
		return table.Row{}, false, err
	}
	return row, found, err
}
