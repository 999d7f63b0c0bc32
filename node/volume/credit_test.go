//go:build slow

package volume_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"holdfast/node/nodetest"
	"holdfast/node/volume"
	"holdfast/store"
	"holdfast/store/logstore"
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
