//go:build slow

package volume_test

import (
	"errors"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/internal/system/diskspace"
	"holdfast/node/nodetest"
	"holdfast/node/volume"
	"holdfast/store"
	"holdfast/store/diskshare"
	"holdfast/store/logstore"
	"holdfast/store/seats"
)

const kib = 1 << 10

// leaveRoom takes all but some bytes of the main volume's capacity, in a way that only a measurement finds: a database grows.
func leaveRoom(t *testing.T, b *nodetest.Bench, room int64) {
	t.Helper()
	path := filepath.Join(b.Dir(), volume.BookName)
	info, err := os.Stat(path)
	must(t, err)
	must(t, os.Truncate(path, max(info.Size(), 32*kib)))
	must(t, os.Truncate(path, max(info.Size(), 32*kib)+b.Volume.Free()-room))
}

func askToAppend(b *nodetest.Bench, more logstore.Load, later int64) error {
	return b.Stores().RoomForAppend(b.T.Context(), more, later)
}

func TestWhatEndsACredit(t *testing.T) {
	t.Parallel()
	small := logstore.Load{Bytes: kib}
	for name, ask := range map[string]func(b *nodetest.Bench) error{
		"more bytes":      func(b *nodetest.Bench) error { return askToAppend(b, logstore.Load{Bytes: 256 * kib}, kib) },
		"more to close":   func(b *nodetest.Bench) error { return askToAppend(b, small, 258*kib) },
		"a new file":      func(b *nodetest.Bench) error { return askToAppend(b, logstore.Load{Files: 1, Bytes: kib}, kib) },
		"a handed-in log": func(b *nodetest.Bench) error { return b.Stores().RoomForLog(t.Context(), kib, 0) },
		"its time": func(b *nodetest.Bench) error {
			b.Clock.Advance(100 * time.Millisecond)
			return askToAppend(b, small, kib)
		},
		"the settings": func(b *nodetest.Bench) error {
			must(t, b.Volume.Watch(t.Context()))
			return askToAppend(b, small, kib)
		},
	} {
		b := nodetest.NewBench(t, 4)
		must(t, askToAppend(b, small, kib))
		leaveRoom(t, b, 0)
		if err := askToAppend(b, small, kib); err != nil {
			t.Errorf("before %s: %v", name, err)
		}
		if err := ask(b); !errors.Is(err, store.ErrFull) {
			t.Errorf("%s: %v", name, err)
		}
		if err := askToAppend(b, small, kib); !errors.Is(err, store.ErrFull) {
			t.Errorf("after %s: %v", name, err)
		}
	}
}

func TestEachAppendIsMeasuredNearTheLimit(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	leaveRoom(t, b, 16<<20)
	must(t, askToAppend(b, logstore.Load{Bytes: kib}, kib))
	leaveRoom(t, b, 0)
	if err := askToAppend(b, logstore.Load{Bytes: kib}, kib); !errors.Is(err, store.ErrFull) {
		t.Errorf("on a full volume: %v", err)
	}
}

func TestNoShardTakesTheRoomOfACredit(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	must(t, askToAppend(b, logstore.Load{Bytes: kib}, kib))
	leaveRoom(t, b, 512*kib)
	put := func() error { return nodetest.Segment(t, 1000, 1).Put(t.Context(), b.Stores().Shelf, b.Vault.ID(), 0) }
	if err := put(); !errors.Is(err, store.ErrFull) {
		t.Errorf("into the reserved room: %v", err)
	}
	b.Clock.Advance(100 * time.Millisecond)
	must(t, put())
}

// sharedDisk is one file system with all seats of a store.
type sharedDisk struct {
	free  atomic.Int64
	seats []*nodetest.Bench
	share *diskshare.Share // of no seat, to read the account
}

func newSharedDisk(t *testing.T) *sharedDisk {
	const size = 1 << 30
	d := &sharedDisk{}
	d.free.Store(size)
	accounts := &diskshare.Accounts{Measure: func(string) diskspace.Disk { return diskspace.Disk{Size: size, Free: d.free.Load()} }}
	for range seats.Count {
		d.seats = append(d.seats, nodetest.NewSeatBench(t, accounts))
	}
	d.share = accounts.Join(t.TempDir(), nil)
	return d
}

// leave fills the disk as another program would, until the account has so many bytes left for a purpose.
func (d *sharedDisk) leave(p diskshare.Purpose, room int64) { d.free.Add(room - d.share.Room(p)) }

func TestEachSeatReservesItsCreditOnTheSharedDisk(t *testing.T) {
	t.Parallel()
	d := newSharedDisk(t)
	before := d.share.Room(diskshare.Repair) // which does not depend on the number of seats
	wantReserved := func(when string, want int64) {
		t.Helper()
		if got := before - d.share.Room(diskshare.Repair); got != want {
			t.Errorf("%s, %d bytes are reserved, want %d", when, got, want)
		}
	}
	for _, seat := range d.seats {
		must(t, askToAppend(seat, logstore.Load{Bytes: kib}, kib))
	}
	wantReserved("with four credits", 4*512*kib)
	must(t, askToAppend(d.seats[0], logstore.Load{Bytes: 56 * kib}, kib))
	wantReserved("after an append", 4*512*kib-2*56*kib)
	d.seats[0].Clock.Advance(100 * time.Millisecond)
	wantReserved("after the time of that credit", 3*512*kib)
	must(t, d.seats[1].Volume.Close())
	wantReserved("after another seat has stopped", 2*512*kib)
}

func TestNoSeatTakesTheRoomOfAnothersCredit(t *testing.T) {
	t.Parallel()
	small := logstore.Load{Bytes: kib}
	for name, c := range map[string]struct {
		purpose diskshare.Purpose
		write   func(*nodetest.Bench) error
	}{
		"an append": {diskshare.Append, func(b *nodetest.Bench) error { return askToAppend(b, small, kib) }},
		"a shard": {diskshare.Repair, func(b *nodetest.Bench) error {
			return nodetest.Segment(t, 1000, 1).Put(t.Context(), b.Stores().Shelf, b.Vault.ID(), 0)
		}},
	} {
		d := newSharedDisk(t)
		owner, other := d.seats[0], d.seats[1]
		must(t, askToAppend(owner, small, kib))
		d.leave(c.purpose, 0)
		if err := c.write(other); !errors.Is(err, store.ErrFull) {
			t.Errorf("%s into the reserved room: %v", name, err)
		}
		if err := askToAppend(owner, small, kib); err != nil {
			t.Errorf("the credit after %s was refused: %v", name, err)
		}
		owner.Clock.Advance(100 * time.Millisecond)
		if err := c.write(other); err != nil {
			t.Errorf("%s after the credit's time: %v", name, err)
		}
	}
}

func TestOtherSeatsCreditsCountAgainstTheMargin(t *testing.T) {
	t.Parallel()
	d := newSharedDisk(t)
	const room = 2*(16<<20) + 2*kib // 16 MiB after one append, and as much again for the shards
	d.leave(diskshare.Append, room)
	for _, seat := range d.seats {
		must(t, askToAppend(seat, logstore.Load{Bytes: kib}, kib))
	}
	if reserved := room - d.share.Room(diskshare.Append); reserved != 512*kib {
		t.Errorf("%d bytes are reserved, want the first seat's credit alone", reserved)
	}
}
