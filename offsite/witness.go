package offsite

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
)

// witnessLimit is how long one object may hold up a run's uploads.
const witnessLimit = 45 * time.Second

// hasWitnesses looks for the ledger file that was stored last, and for one object in each other folder. So it notices
// a copy that was wiped or set back, a folder that has vanished, and a key that is refused while nothing is new.
func (m *mirror) hasWitnesses(ctx context.Context) bool {
	witnesses := map[folderKey]layout.Object{}
	left := m.shardFolders()
	for o := range m.wanted.all() {
		if _, has := witnesses[m.folderOf(o)]; has || !m.inv.isKept(o) {
			continue
		}
		witnesses[m.folderOf(o)] = o
		if o.Kind == layout.Shard {
			left--
		}
		if left == 0 {
			break
		}
	}
	if _, last, _ := layout.Parse(m.inv.Witness); m.inv.isKept(last) {
		witnesses[m.folderOf(last)] = last
	}
	return forAll(ctx, slices.Collect(maps.Values(witnesses)), m.askWitness) == nil
}

// askWitness leaves an object that fails alone to the samples, which can wait out an outage without holding up uploads.
func (m *mirror) askWitness(ctx context.Context, o layout.Object) error {
	err := m.touch(ctx, o)
	if !errors.Is(err, remote.ErrUnreadable) {
		return err
	}
	return m.change(func() { m.doubted = append(m.doubted, o) })
}

// folderKey is the same for the objects of one folder.
type folderKey struct {
	isShard, isSpare bool
	subfolder        byte
}

// folderOf tells subfolders apart only on a disk. A provider bills each request, and a friend's machine looks itself.
func (m *mirror) folderOf(o layout.Object) folderKey {
	key := folderKey{isShard: o.Kind == layout.Shard, isSpare: o.Spare}
	switch {
	case !m.record.Address.IsFolder():
	case key.isShard:
		key.subfolder = o.ID.Hash()[0]
	default:
		key.subfolder = byte(o.Kind)
	}
	return key
}

// shardFolders returns how many keys folderOf has for shards and their spares.
func (m *mirror) shardFolders() int {
	if m.record.Address.IsFolder() {
		return 2 * 256
	}
	return 2
}

// touch asks for the first byte of a kept object.
func (m *mirror) touch(ctx context.Context, o layout.Object) error {
	ctx, cancel := context.WithTimeout(remote.InHaste(ctx), witnessLimit)
	defer cancel()
	r, err := m.store.Get(ctx, m.inv.get(o).Kept.named(m.name(o)), 0, 1)
	if err != nil {
		return err
	}
	return r.Close()
}
