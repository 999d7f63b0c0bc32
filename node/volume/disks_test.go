//go:build slow

package volume_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/internal/wire"
	"holdfast/ledger/ledgertest"
	"holdfast/node/book"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodetest"
	"holdfast/node/volume"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
	"holdfast/store/disk"
)

// Law: while one disk is away the node goes on, of its shards nothing is said, and its
// book forgets none of them.
func TestDiskAway(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	path := b.AddDisk("two")
	s := b.Session()
	onMain, onTwo := b.Spread(s, "two")
	must(t, os.Rename(path, path+".away"))
	must(t, b.Volume.Watch(t.Context()))
	if v := b.State("two"); v.State != volume.StatePaused || v.Reason == "" {
		t.Errorf("%+v", v)
	}
	if b.Volume.Paused() != nil {
		t.Error("the node is paused")
	}
	b.WantShard(s, onMain)
	if _, err := nodetest.ReadAll(s, onTwo, 0); !errors.Is(err, shardrpc.ErrPaused) {
		t.Error("get of what is away:", err)
	}
	if _, err := s.Has(t.Context(), []shardrpc.Ref{nodetest.Ref(onTwo, 0)}); !errors.Is(err, shardrpc.ErrPaused) {
		t.Error("has of what is away:", err)
	}
	if _, err := nodetest.Receipt(t, b, s, nodetest.Nonce, nodetest.Ref(onTwo, 0)); !errors.Is(err, shardrpc.ErrPaused) {
		t.Error("receipt for what is away:", err)
	}
	must(t, b.Stores().Reconcile(t.Context()))
	if _, known := b.Record(onTwo.Key(b.Vault.ID(), 0)); !known {
		t.Error("the book has forgotten a shard whose disk is away")
	}
	b.MustPut(s, nodetest.Segment(t, 100_000, 3), 0) // goes to the main volume
	if _, err := os.Lstat(path); !errors.Is(err, os.ErrNotExist) {
		t.Error("something was made in the disk's place:", err)
	}
	must(t, os.Rename(path+".away", path))
	must(t, b.Volume.Watch(t.Context()))
	b.WantShard(s, onTwo)
	if v := b.State("two"); v.State != volume.StateServing || v.Shards != 1 {
		t.Errorf("%+v", v)
	}
}

// A disk that was emptied, or another one in its place, is not taken for the one that was
// there.
func TestDiskEmptied(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	path := b.AddDisk("two")
	s := b.Session()
	onMain, onTwo := b.Spread(s, "two")
	must(t, os.RemoveAll(path))
	must(t, b.Volume.Watch(t.Context()))
	for _, m := range []disk.Marker{
		{Volume: disk.VolumeID{7}, Node: b.Me.Node.Public(), Vote: b.Me.Vote.Public(), Created: 1},
		{Volume: disk.VolumeID{8}, Node: ledgertest.Key("another node").Public(), Vote: b.Me.Vote.Public(), Created: 1},
	} {
		must(t, os.RemoveAll(path))
		must(t, disk.Create(path, m))
		must(t, b.Volume.Watch(t.Context()))
		if v := b.State("two"); v.State != volume.StatePaused {
			t.Errorf("%+v", v)
		}
		if _, err := nodetest.ReadAll(s, onTwo, 0); !errors.Is(err, shardrpc.ErrPaused) {
			t.Error("get of what was there:", err)
		}
	}
	b.WantShard(s, onMain)
	// Its operator says that it is lost: only now its shards are missing.
	must(t, b.Change(nodeconfig.VolumeChange{Do: nodeconfig.VolumeRemove, Name: "two", Lost: true}))
	if _, err := nodetest.ReadAll(s, onTwo, 0); !errors.Is(err, store.ErrNotFound) {
		t.Error("get of what is lost:", err)
	}
	must(t, b.Stores().Reconcile(t.Context()))
	if _, known := b.Record(onTwo.Key(b.Vault.ID(), 0)); known {
		t.Error("the book has a shard that is lost")
	}
}

// The vote key of the node is another one after the main volume was lost: the other disks
// go on all the same, for no vote is remembered there.
func TestDiskOutlivesVoteKey(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	b.AddDisk("two")
	s := b.Session()
	_, onTwo := b.Spread(s, "two")
	must(t, b.Volume.Close())
	renewed := ledgertest.Key("renewed vote")
	must(t, os.RemoveAll(b.Dir()))
	must(t, disk.Create(b.Dir(), disk.Marker{Volume: disk.VolumeID{9}, Node: b.Me.Node.Public(), Vote: renewed.Public(), Created: 2}))
	b.Volume.Keys.Vote, b.Volume.Keys.Cert.Vote = renewed, renewed.Public()
	v, err := volume.Open(t.Context(), b.Volume.Config)
	must(t, err)
	defer func() { must(t, v.Close()) }()
	must(t, v.Use(t.Context(), func(p *volume.Stores) error {
		if err := p.Reconcile(t.Context()); err != nil {
			return err
		}
		if r, known, err := p.Book.Get(onTwo.Key(b.Vault.ID(), 0)); !known || r.Until != b.Clock.Now().Add(book.Hold).UnixMilli() {
			t.Errorf("the book has %+v, %v, %v", r, known, err)
		}
		_, err := p.Shelf.Stat(t.Context(), onTwo.Key(b.Vault.ID(), 0))
		return err
	}))
}

// A disk whose index is lost lists nothing until that is rebuilt. It must not be called drained.
func TestDiskWithoutIndexIsNotDrained(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	path := b.AddDisk("two")
	b.Spread(b.Session(), "two")
	must(t, b.Change(nodeconfig.VolumeChange{Do: nodeconfig.VolumePause, Name: "two"}))
	must(t, os.Remove(filepath.Join(path, "index.db")))
	must(t, b.Change(nodeconfig.VolumeChange{Do: nodeconfig.VolumeDrain, Name: "two"}))
	must(t, b.Volume.Drain(t.Context()))
	if v := b.State("two"); v.State != volume.StateDraining {
		t.Errorf("with a shard on it: %+v", v)
	}
	must(t, b.Volume.Reconcile(t.Context()))
	must(t, b.Volume.Drain(t.Context()))
	if v := b.State("two"); v.State != volume.StateDrained {
		t.Errorf("without: %+v", v)
	}
}

// An old index looks whole, and lacks the shards that came later. They must not leave with the disk.
func TestOldIndexHidesNoShard(t *testing.T) {
	t.Parallel()
	for _, finds := range []string{"reconciliation", "removal", "offline removal"} {
		t.Run(finds, func(t *testing.T) {
			dir := t.TempDir()
			b := nodetest.NewBenchAt(t, dir, 4)
			index := filepath.Join(b.AddDisk("two"), "index.db")
			do := func(change nodeconfig.VolumeChange) error { change.Name = "two"; return b.Change(change) }
			must(t, do(nodeconfig.VolumeChange{Do: nodeconfig.VolumePause}))
			old, err := os.ReadFile(index)
			must(t, errors.Join(err, do(nodeconfig.VolumeChange{Do: nodeconfig.VolumeResume})))
			s := b.Session()
			_, onTwo := b.Spread(s, "two")
			must(t, do(nodeconfig.VolumeChange{Do: nodeconfig.VolumePause}))
			must(t, os.WriteFile(index, old, 0o600))
			must(t, do(nodeconfig.VolumeChange{Do: nodeconfig.VolumeDrain}))
			remove := nodeconfig.VolumeChange{Do: nodeconfig.VolumeRemove, Name: "two"}
			switch finds {
			case "reconciliation":
				must(t, b.Volume.Reconcile(t.Context()))
			case "removal":
				if err := do(remove); !errors.Is(err, nodeconfig.ErrVolumeHolds) {
					t.Fatal("removed with a shard:", err)
				}
			default:
				config, err := b.Volume.Volumes.Get("two")
				must(t, errors.Join(err, b.Volume.Close()))
				if empty, err := volume.EmptyOffline(t.Context(), config); empty || err != nil {
					t.Errorf("empty %v: %v", empty, err)
				}
				return
			}
			must(t, b.Volume.Drain(t.Context()))
			must(t, do(remove))
			b.WantShard(s, onTwo)
		})
	}
}

// A disk is emptied into the others, and only then removed; so after a restart in
// between.
func TestDrainDisk(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	b := nodetest.NewBenchAt(t, dir, 4)
	b.AddDisk("two")
	s := b.Session()
	onMain, onTwo := b.Spread(s, "two")
	if err := b.Change(nodeconfig.VolumeChange{Do: nodeconfig.VolumeRemove, Name: "two"}); !errors.Is(err, nodeconfig.ErrVolumeHolds) {
		t.Error("removed with a shard:", err)
	}
	if err := b.Change(nodeconfig.VolumeChange{Do: nodeconfig.VolumeRemove, Name: "two", Lost: true}); !errors.Is(err, nodeconfig.ErrVolumeThere) {
		t.Error("lost while it is there:", err)
	}
	must(t, b.Change(nodeconfig.VolumeChange{Do: nodeconfig.VolumeDrain, Name: "two"}))
	if err := b.Change(nodeconfig.VolumeChange{Do: nodeconfig.VolumeDrain, Name: nodeconfig.MainVolume}); !errors.Is(err, nodeconfig.ErrNowhereToMove) {
		t.Error("both drained:", err)
	}
	if err := b.Change(nodeconfig.VolumeChange{Do: nodeconfig.VolumeRemove, Name: "two"}); !errors.Is(err, nodeconfig.ErrVolumeHolds) {
		t.Error("removed before it was empty:", err)
	}
	must(t, b.Volume.Close())

	config, err := nodeconfig.ReadConfig(dir)
	must(t, err)
	b.Volume.Volumes = nodeconfig.NewVolumeList(dir, config)
	b.Volume, err = volume.Open(t.Context(), b.Volume.Config)
	must(t, err)
	b.Shelf.Volume = b.Volume
	t.Cleanup(func() { must(t, b.Volume.Close()) })
	if v := b.State("two"); v.State != volume.StateDraining || v.Shards != 1 {
		t.Errorf("%+v", v)
	}
	must(t, b.Volume.Drain(t.Context()))
	if v := b.State("two"); v.State != volume.StateDrained {
		t.Errorf("%+v", v)
	}
	must(t, b.Change(nodeconfig.VolumeChange{Do: nodeconfig.VolumeRemove, Name: "two"}))
	b.WantShard(s, onMain)
	b.WantShard(s, onTwo)
	if all := b.Volume.Status(t.Context()); len(all) != 1 || all[0].Shards != 2 {
		t.Errorf("%+v", all)
	}
}

// A disk that its operator pauses is closed, so that it can be taken out; nothing is said
// of what is on it.
func TestPauseDisk(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	path := b.AddDisk("two")
	s := b.Session()
	_, onTwo := b.Spread(s, "two")
	must(t, b.Change(nodeconfig.VolumeChange{Do: nodeconfig.VolumePause, Name: "two"}))
	if _, err := nodetest.ReadAll(s, onTwo, 0); !errors.Is(err, shardrpc.ErrPaused) || b.State("two").State != volume.StatePaused {
		t.Error(err, b.State("two"))
	}
	if err := b.Change(nodeconfig.VolumeChange{Do: nodeconfig.VolumeRemove, Name: "two", Lost: true}); !errors.Is(err, nodeconfig.ErrVolumeThere) {
		t.Error("lost although it is only paused:", err)
	}
	// Nobody has it open.
	v, err := b.Volume.Volumes.Get("two")
	must(t, err)
	id, err := v.MarkerID()
	must(t, err)
	d, err := disk.Open(t.Context(), disk.Config{Dir: path, Capacity: 1, Volume: id})
	must(t, err)
	must(t, d.Close())
	must(t, b.Change(nodeconfig.VolumeChange{Do: nodeconfig.VolumeResume, Name: "two"}))
	b.WantShard(s, onTwo)
}

// That the main volume is away says nothing about the others.
func TestDiskIsNotLostWithTheMainOne(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	path := b.AddDisk("two")
	must(t, os.Rename(b.Dir(), b.Dir()+".away"))
	lose := nodeconfig.VolumeChange{Do: nodeconfig.VolumeRemove, Name: "two", Lost: true}
	if err := b.Change(lose); !errors.Is(err, nodeconfig.ErrVolumeThere) {
		t.Fatal("lost while it is there:", err)
	}
	must(t, os.Rename(path, path+".away"))
	must(t, b.Change(lose))
}

// A later version may keep its shards in another way, so its marker is no damaged one.
func TestLaterMarkerIsLeftAlone(t *testing.T) {
	t.Parallel()
	later := wire.MustEncode(map[string]any{"v": 2, "volume": "of another type", "new": 1})
	for _, name := range []string{"two", nodeconfig.MainVolume} {
		b := nodetest.NewBench(t, 4)
		marker := filepath.Join(map[string]string{"two": b.AddDisk("two"), nodeconfig.MainVolume: b.Dir()}[name], disk.MarkerName)
		b.Spread(b.Session(), "two")
		must(t, errors.Join(b.Volume.Close(), os.WriteFile(marker, later, 0o600)))
		var err error
		b.Volume, err = volume.Open(t.Context(), b.Volume.Config)
		must(t, err)
		if v := b.State(name); v.State != volume.StatePaused || !strings.Contains(v.Reason, "later version") {
			t.Errorf("%+v", v)
		}
		if got, err := os.ReadFile(marker); err != nil || !bytes.Equal(got, later) {
			t.Errorf("the marker of %s is %x, %v", name, got, err)
		}
		must(t, b.Volume.Close())
	}
}
