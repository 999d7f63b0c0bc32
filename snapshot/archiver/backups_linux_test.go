package archiver

import (
	"testing"

	"github.com/gofrs/flock"

	"holdfast/snapshot/snapshottest"
)

func TestARunningNodesVolumeIsStoredOnlyIfItIsNamed(t *testing.T) {
	dir := t.TempDir()
	plant(t, dir, "node/node.toml node/volume/holdfast-volume node/volume/index.db node/volume/shards/1 node/volume/photo")
	index := flock.New(dir + "/node/volume/index.db")
	must(t, index.Lock())
	defer index.Close()
	for source, want := range map[string]int64{"": 2, "/node": 5, "/node/volume": 4} {
		if _, stats := archive(t, snapshottest.NewMemStore(), Options{}, dir+source); stats.Files != want {
			t.Errorf("a backup of %q has %d files, want %d", source, stats.Files, want)
		}
	}
}
