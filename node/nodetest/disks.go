package nodetest

import (
	"fmt"
	"os"
	"path/filepath"

	"holdfast/node/nodeconfig"
	"holdfast/node/volume"
	"holdfast/store"
	"holdfast/store/storetest"
)

// Change does with a volume of the bench's node what its operator wants.
func (b *Bench) Change(ch nodeconfig.VolumeChange) error {
	return b.Volume.Change(b.T.Context(), ch)
}

// AddDisk gives the bench's node one more disk, and returns where it is.
func (b *Bench) AddDisk(name string) string {
	b.T.Helper()
	c := goodConfig()
	c.Capacity = Capacity
	if _, err := os.Lstat(filepath.Join(b.Home, nodeconfig.ConfigName)); err != nil {
		must(b.T, nodeconfig.WriteConfig(b.Home, c))
	}
	path := filepath.Join(b.Home, name)
	must(b.T, b.Change(nodeconfig.VolumeChange{Do: nodeconfig.VolumeAdd, Name: name, Path: path, Capacity: 2 * Capacity}))
	return path
}

// State returns how a volume is.
func (b *Bench) State(name string) volume.Status {
	b.T.Helper()
	for _, v := range b.Volume.Status(b.T.Context()) {
		if v.Name == name {
			return v
		}
	}
	b.T.Fatalf("no volume %s", name)
	return volume.Status{}
}

// Spread puts shards until both volumes have some, and returns one of each.
func (b *Bench) Spread(s *Session, other string) (onMain, onOther storetest.Segment) {
	b.T.Helper()
	onOther = Segment(b.T, 100_000, 1)
	b.MustPut(s, onOther, 0) // more is free there
	must(b.T, b.Change(nodeconfig.VolumeChange{Do: nodeconfig.VolumeDrain, Name: other}))
	onMain = Segment(b.T, 100_000, 2)
	b.MustPut(s, onMain, 0)
	must(b.T, b.Change(nodeconfig.VolumeChange{Do: nodeconfig.VolumeResume, Name: other}))
	if b.State(other).Shards != 1 || b.State(nodeconfig.MainVolume).Shards != 1 {
		b.T.Fatalf("%+v", b.Volume.Status(b.T.Context()))
	}
	return onMain, onOther
}

// ShardFile is where a shard lies on the disk.
func (b *Bench) ShardFile(key store.Key) (path string) {
	b.T.Helper()
	name := fmt.Sprintf("%s.%d", key.Segment.Hex(), key.Index)
	must(b.T, filepath.WalkDir(filepath.Join(b.Dir(), "shards"), func(at string, _ os.DirEntry, err error) error {
		if filepath.Base(at) == name {
			path = at
		}
		return err
	}))
	if path == "" {
		b.T.Fatalf("no file of %v", key)
	}
	return path
}

// Rot flips a bit in the payload of a shard.
func (b *Bench) Rot(key store.Key) {
	b.T.Helper()
	path := b.ShardFile(key)
	p, err := os.ReadFile(path)
	must(b.T, err)
	p[len(p)/2] ^= 1
	must(b.T, os.WriteFile(path, p, 0o600))
}
