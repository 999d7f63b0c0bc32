//go:build slow

package volume_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/ledger/ledgertest"
	"holdfast/node/book"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodetest"
	"holdfast/node/volume"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
	"holdfast/store/disk"
	"holdfast/store/probe"
)

// stall makes the disk of a volume stand still, until the function that it returns is called.
func stall(b *nodetest.Bench, dir string) (thaw func()) {
	ends := make(chan struct{})
	b.Volume.Probes.Stall(dir, ends)
	time.Sleep(probe.Patience)
	return func() { close(ends); synctest.Wait() }
}

// Law: nobody waits for a disk that stands still. If it is the main volume's the node is paused,
// and else that volume alone; nothing has to be done when the disk goes on.
func TestDiskStandsStill(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b := nodetest.NewBench(t, 4)
		b.Volume.Probes = volume.NewProbes(b.Log)
		must(t, b.Volume.Close())
		var err error
		b.Volume, err = volume.Open(t.Context(), b.Volume.Config)
		must(t, err)
		b.Shelf.Volume = b.Volume
		two := b.AddDisk("two")
		s := b.Session()
		onMain, onTwo := b.Spread(s, "two")

		thaw := stall(b, two)
		must(t, b.Volume.Watch(t.Context()))
		if v := b.State("two"); v.State != volume.StatePaused || b.Volume.Paused() != nil || volume.AdviceOnOther(v.Err).IsZero() {
			t.Errorf("the second: %+v, node %v", v, b.Volume.Paused())
		}
		b.WantShard(s, onMain)
		if _, err := nodetest.ReadAll(s, onTwo, 0); !errors.Is(err, shardrpc.ErrPaused) {
			t.Error("a shard on it:", err)
		}
		b.MustPut(s, nodetest.Segment(t, 100_000, 3), 0)
		thaw()
		must(t, b.Volume.Watch(t.Context()))
		b.WantShard(s, onTwo)

		thaw = stall(b, b.Dir())
		b.WantRefused(s, onMain, shardrpc.ErrPaused)
		if err := b.Volume.Paused(); !errors.Is(err, store.ErrPaused) || b.Volume.Free() != 0 {
			t.Errorf("the main volume: %v, %d bytes offered", err, b.Volume.Free())
		}
		thaw()
		b.WantShard(s, onMain)
		must(t, b.Volume.Paused())
	})
}

// A book that is cut under the node costs neither the program nor a shard.
func TestDatabaseBreaksInUse(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	s, g := b.Session(), nodetest.Segment(t, 100_000, 1)
	key := b.MustPut(s, g, 0)
	must(t, b.Stores().Book.Flush())
	must(t, os.Truncate(filepath.Join(b.Dir(), volume.BookName), int64(2*os.Getpagesize())))
	if err := b.Volume.Use(t.Context(), func(p *volume.Stores) error {
		_, _, err := p.Book.Page(store.Key{}, 10, func(book.Record) bool { return true })
		return err
	}); !errors.Is(err, store.ErrPaused) {
		t.Error(err)
	}
	b.Volume.WaitClosed()
	must(t, b.Volume.Watch(t.Context()))
	must(t, b.Volume.Paused())
	must(t, b.Stores().Reconcile(t.Context()))
	if _, known := b.Record(key); !known {
		t.Error("the shard is not in the new book")
	}
	b.WantShard(s, g)
}

// Law: a volume gets its marker back where the ledgers on it are this node's memory of its votes
// under its present key, when the node starts, and never else.
func TestMarkerIsMended(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		spoil func(b *nodetest.Bench)
		back  bool
	}{
		"empty": {func(b *nodetest.Bench) { must(b.T, os.Truncate(filepath.Join(b.Dir(), disk.MarkerName), 0)) }, true},
		"garbage": {func(b *nodetest.Bench) {
			must(b.T, os.WriteFile(filepath.Join(b.Dir(), disk.MarkerName), []byte("garbage"), 0o600))
		}, true},
		"lost":        {func(b *nodetest.Bench) { must(b.T, os.Remove(filepath.Join(b.Dir(), disk.MarkerName))) }, true},
		"no ledgers":  {func(b *nodetest.Bench) { loseMarkerAnd(b, nodeconfig.LedgerName) }, false},
		"no database": {func(b *nodetest.Bench) { loseMarkerAnd(b, nodeconfig.LedgerName+"/member.db") }, false},
		"all is gone": {func(b *nodetest.Bench) { b.Wipe() }, false},
		"another vote key": {func(b *nodetest.Bench) {
			must(b.T, os.Truncate(filepath.Join(b.Dir(), disk.MarkerName), 0))
			b.Volume.Keys.Cert.Vote = ledgertest.Key("the next vote key").Public()
		}, false},
	} {
		b := nodetest.NewBench(t, 4)
		s, g := b.Session(), nodetest.Segment(t, 100_000, 1)
		b.MustPut(s, g, 0)
		must(t, b.Volume.Close())
		c.spoil(b)
		if _, err := b.Volume.Reopen(t.Context()); !errors.Is(err, store.ErrPaused) {
			t.Errorf("%s: under a node that runs: %v", name, err)
		}
		v, err := volume.Open(t.Context(), b.Volume.Config)
		must(t, err)
		if back := v.Paused() == nil; back != c.back {
			t.Errorf("%s: %v", name, v.Paused())
		}
		if b.Shelf.Volume = v; c.back {
			b.WantShard(s, g)
		}
		must(t, v.Close())
	}
}

func loseMarkerAnd(b *nodetest.Bench, name string) {
	must(b.T, os.Truncate(filepath.Join(b.Dir(), disk.MarkerName), 0))
	must(b.T, os.RemoveAll(filepath.Join(b.Dir(), name)))
}

// The marker of another volume, which has shards alone, is made again where it is damaged, and
// not where the disk was emptied.
func TestMarkerOfAnotherDiskIsMended(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	path := b.AddDisk("two")
	s := b.Session()
	_, onTwo := b.Spread(s, "two")
	marker := filepath.Join(path, disk.MarkerName)
	must(t, os.Truncate(marker, 0))
	must(t, b.Volume.Watch(t.Context())) // closes it
	must(t, b.Volume.Watch(t.Context()))
	if v := b.State("two"); v.State != volume.StateServing {
		t.Errorf("%+v", v)
	}
	b.WantShard(s, onTwo)
	must(t, os.Remove(marker))
	for range 2 {
		must(t, b.Volume.Watch(t.Context()))
	}
	if v := b.State("two"); v.State != volume.StatePaused {
		t.Errorf("without a marker: %+v", v)
	}
}
