//go:build slow

package volume_test

import (
	"errors"
	"testing"

	"holdfast/node/nodeconfig"
	"holdfast/node/nodetest"
	"holdfast/node/volume"
	"holdfast/store"
)

func TestStuckDrainSaysThatTheRestDoesNotFit(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	b.AddDisk("two")
	resizeMain := func(capacity int64) {
		must(t, b.Change(nodeconfig.VolumeChange{Do: nodeconfig.VolumeResize, Name: nodeconfig.MainVolume, Capacity: capacity}))
	}
	resizeMain(nodeconfig.MinCapacity)
	s := b.Session()
	for seed := range uint64(40) {
		b.MustPut(s, nodetest.Segment(t, 4<<20, seed), 0)
	}
	must(t, b.Change(nodeconfig.VolumeChange{Do: nodeconfig.VolumeDrain, Name: "two"}))
	if err := b.Volume.Drain(t.Context()); !errors.Is(err, store.ErrFull) {
		t.Fatal(err)
	}
	if v := b.State("two"); v.Stuck == "" || !v.LacksRoom {
		t.Errorf("%+v", v)
	}

	resizeMain(nodetest.Capacity)
	must(t, b.Volume.Drain(t.Context()))
	if v := b.State("two"); v.State != volume.StateDrained || v.Stuck != "" {
		t.Errorf("with more space: %+v", v)
	}
}
