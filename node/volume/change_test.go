//go:build slow

package volume

import (
	"errors"
	"path/filepath"
	"testing"

	"holdfast/node/nodeconfig"
)

// What is changed by hand, or by somebody else, while a volume is changed is not undone.
func TestVolumeChangesMeet(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	testInit(t, dir)
	two := filepath.Join(t.TempDir(), "two")
	_, err := ChangeOffline(t.Context(), dir, nodeconfig.VolumeChange{Do: nodeconfig.VolumeAdd, Name: "two", Path: two, Capacity: nodeconfig.MinCapacity})
	must(t, err)
	c, err := nodeconfig.ReadConfig(dir)
	must(t, err)
	list := nodeconfig.NewVolumeList(dir, c)
	must(t, nodeconfig.SetCapacity(dir, 2*c.Capacity))
	must(t, builder{dir: dir}.change(list, nodeconfig.VolumeChange{Do: nodeconfig.VolumeDrain, Name: nodeconfig.MainVolume}))
	if kept, err := Configured(dir); err != nil || kept[0].Capacity != 2*c.Capacity || kept[0].State != StateDraining {
		t.Errorf("%+v, %v", kept, err)
	}
	if err := (builder{dir: dir}).change(nodeconfig.NewVolumeList(dir, c), nodeconfig.VolumeChange{Do: nodeconfig.VolumeDrain, Name: "two"}); !errors.Is(err, nodeconfig.ErrNowhereToMove) {
		t.Error("both at once:", err)
	}
	must(t, builder{dir: dir}.change(list, nodeconfig.VolumeChange{Do: nodeconfig.VolumeResume, Name: nodeconfig.MainVolume}))
	must(t, builder{dir: dir}.change(list, nodeconfig.VolumeChange{Do: nodeconfig.VolumeDrain, Name: "two"}))
	resumed := builder{dir: dir, empty: func(nodeconfig.VolumeConfig) (bool, error) {
		return true, builder{dir: dir}.change(list, nodeconfig.VolumeChange{Do: nodeconfig.VolumeResume, Name: "two"})
	}}
	if err := resumed.change(list, nodeconfig.VolumeChange{Do: nodeconfig.VolumeRemove, Name: "two"}); !errors.Is(err, nodeconfig.ErrVolumeHolds) {
		t.Error("one that takes shards again:", err)
	}
}
