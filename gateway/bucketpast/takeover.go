package bucketpast

import (
	"context"
	"encoding/binary"
	"slices"
	"time"

	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/snapshot/dblog"
	"holdfast/snapshot/loss"
)

// This file holds the rule that keeps an intruder's junk out of a new writer's first held state.

// takeoverKey is that of the row with a takeover.
const takeoverKey = "w"

// takeover is the last one with the words. Times are in milliseconds.
type takeover struct {
	Generation uint64
	Time       int64
	Rewound    int64 // the end of the last rewind within a day; 0 if there was none
}

func (t takeover) isRecent(now time.Time) bool {
	age := now.Sub(time.UnixMilli(t.Time))
	return t.Generation > 0 && age >= 0 && age < day
}

// lastTakeover returns the takeover that began this writer's generation; zero if none is known.
// It notes the one that this process has made.
func (k *Keeper) lastTakeover(ctx context.Context) (takeover, error) {
	row, _, err := tablestore.Paged(ctx, k.store).Get([]byte(takeoverKey))
	if err != nil {
		return takeover{}, err
	}
	var t takeover
	_, _ = binary.Decode(row.Value, binary.BigEndian, &t) // a row that is missing or short has no generation
	generation, now := k.store.Stats().Generation, k.vault.Now().UnixMilli()
	if t.Generation == generation && max(t.Time, t.Rewound) <= now { // the writer before can have written any row
		return t, nil
	}
	if !k.Takeover.IsAsked || generation < 2 {
		return takeover{}, nil
	}
	t = takeover{Generation: generation, Time: now}
	if k.Takeover.Rewinds {
		t.Rewound = now
	}
	return t, k.saveTakeover(ctx, t)
}

func (k *Keeper) saveTakeover(ctx context.Context, t takeover) error {
	value, _ := binary.Append(nil, binary.BigEndian, t) // its size is fixed
	return k.store.UpdateVital(ctx, func(tx table.Tx) error {
		tx.Put(table.Row{Key: []byte(takeoverKey), Value: value})
		return nil
	})
}

// noteRewind follows a finished rewind.
func (k *Keeper) noteRewind(ctx context.Context) error {
	t, err := k.lastTakeover(ctx)
	if err != nil || !t.isRecent(k.vault.Now()) {
		return err
	}
	t.Rewound = k.vault.Now().UnixMilli()
	return k.saveTakeover(ctx, t)
}

// awaitsRewind reports whether the hold that is due has to wait.
//
// SPEC: After a takeover, the hold waits until a rewind has ended and no bucket has an open loss, and for at most a day.
func (k *Keeper) awaitsRewind(ctx context.Context, t takeover) bool {
	if !t.isRecent(k.vault.Now()) {
		return false
	}
	if t.Rewound == 0 {
		return true
	}
	book, _ := k.losses.Look(ctx) // it returns the book also if the look fails
	return slices.ContainsFunc(book.Losses, func(l loss.InBucket) bool {
		_, isLog := dblog.DatabaseOf(l.Bucket)
		return !isLog && !l.Expired
	})
}
