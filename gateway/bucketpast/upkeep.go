package bucketpast

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketloss"
	"holdfast/gateway/bucketvault"
	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/deletion/longpast"
)

const (
	day        = 24 * time.Hour
	lookEvery  = time.Minute
	retryAfter = time.Hour

	// upkeepKey is that of the row which says when the last whole round began.
	upkeepKey = "u"
)

// Vault is what *bucketvault.Vault has beyond the ledger of a table.
type Vault interface {
	tablestore.Ledger
	Charter() ledger.Charter
	TermsOf(commits []tablestore.Commit) ledger.Terms
	LongPast() longpast.Rule
	Holds(ctx context.Context) (map[ident.CID]ledger.Kept, error)
	HoldStates(ctx context.Context, own ident.CID, others []ident.CID, until time.Time) error
	Delete(ctx context.Context, d bucketvault.Deletion) (bucketvault.Deleted, error)
}

// Keeper looks after the past of the buckets at their writer. It is safe for concurrent use.
type Keeper struct {
	Eager bool // Run keeps up with a period of under a minute, and each round begins with a commit; set it before Run
	// Takeover is what the store was opened for. Of sets it.
	Takeover bucketvault.Takeover

	store   *tablestore.Store
	vault   Vault
	losses  *bucketloss.Watch
	holding chan struct{} // is taken while holds are made
	monthly monthly
}

// New returns the Keeper of a store and its ledger. A store has only one.
func New(s *tablestore.Store, v Vault) *Keeper {
	k := &Keeper{store: s, vault: v, losses: bucketloss.New(s, v), holding: make(chan struct{}, 1)}
	k.monthly.passed = map[ident.CID]bool{}
	return k
}

// Of is New for a store that already has a watch for sudden losses.
func Of(s *bucketvault.Store) *Keeper {
	k := New(s.Store, s.Vault)
	k.losses = s.Losses
	k.Takeover = s.Takeover
	return k
}

// Report is what one round of upkeep has done.
type Report struct {
	Compacted tablestore.Compacted
	Held      int // locked versions that got new holds
	Deleted   bucketvault.Deleted

	NotHeld, NotFreed error // why holds, and why compaction or automatic expiry, were not carried out in full
	NoLongPast        error // why this month's first state is not held
}

// Upkeep makes holds, compacts and asks for automatic expiry. A step that fails does not stop the others.
func (k *Keeper) Upkeep(ctx context.Context) (r Report, err error) {
	began := k.vault.Now()
	_, r.NoLongPast = k.HoldLongPast(ctx)
	r.Held, r.NotHeld = k.holdLocked(ctx)
	if k.Eager { // only a commit lets earlier ones expire
		_, _ = k.store.Commit(ctx) // the store reports a failed commit
	}
	if r.Compacted, err = k.compact(ctx); err != nil {
		err = fmt.Errorf("compact the logs: %w", err)
	}
	var expiring error
	r.Deleted, expiring = k.expire(ctx, r.NoLongPast != nil || k.monthly.waits.Load())
	r.NotFreed = errors.Join(err, expiring)
	if err := errors.Join(r.NoLongPast, r.NotHeld, r.NotFreed); err != nil {
		return r, err
	}
	return r, k.store.UpdateVital(ctx, func(tx table.Tx) error {
		tx.Put(table.Row{Key: []byte(upkeepKey), Value: binary.BigEndian.AppendUint64(nil, uint64(began.UnixMilli()))})
		return nil
	})
}

// SPEC: A log that a hold keeps, or that cannot be read, is passed over.
func (k *Keeper) compact(ctx context.Context) (tablestore.Compacted, error) {
	if k.vault.LongPast().Imminent(k.vault.Now()) {
		return k.CompactHeld(ctx)
	}
	return k.compactWith(ctx, k.store.Compact)
}

// CompactHeld also copies the live content out of the logs of held states.
func (k *Keeper) CompactHeld(ctx context.Context) (tablestore.Compacted, error) {
	return k.compactWith(ctx, k.store.CompactHeld)
}

type compaction func(ctx context.Context, held ...ident.CID) (tablestore.Compacted, error)

func (k *Keeper) compactWith(ctx context.Context, compact compaction) (tablestore.Compacted, error) {
	kept, err := k.vault.Holds(ctx)
	if err != nil {
		return tablestore.Compacted{}, err
	}
	maps.DeleteFunc(kept, func(_ ident.CID, holds ledger.Kept) bool { return holds.Until <= k.vault.Now().UnixMilli() })
	return compact(ctx, slices.Collect(maps.Keys(kept))...)
}

// Run calls Upkeep whenever it is due and the store writes, and done after each round. It returns when ctx ends.
func (k *Keeper) Run(ctx context.Context, done func(Report, error)) {
	var failed time.Time
	_ = bg.NewLoop("keep the buckets' past", k.pause(), func(ctx context.Context) error { // it ends only with ctx
		// Full nodes refuse writes, and only expiry can make room.
		state, every := k.store.State(), period(k.vault.Charter().Terms())
		if state.Stale {
			return nil
		}
		held, unheld := k.HoldLongPast(ctx) // it waits for no round, but a round reports its outcome
		rested := k.vault.Now().Sub(failed).Abs() >= min(every, retryAfter)
		if held || rested && (unheld != nil || k.due(ctx, every)) {
			r, err := k.Upkeep(ctx)
			if err != nil {
				failed = k.vault.Now()
			}
			if ctx.Err() == nil {
				done(r, err)
			}
		}
		return nil
	}, bg.AtOnce()).Run(ctx)
}

// pause returns the time between two looks at whether a round is due.
func (k *Keeper) pause() time.Duration {
	if !k.Eager {
		return lookEvery
	}
	return min(lookEvery, period(k.vault.Charter().Terms()))
}

// period returns the time between two rounds.
//
// SPEC: Upkeep runs once a day, and twice within the retention and within `after` if those are shorter than two days.
func period(t ledger.Terms) time.Duration {
	every := day
	for _, d := range []time.Duration{t.Retention, time.Duration(t.Expiry.After) * time.Second} {
		if d > 0 {
			every = min(every, d/2)
		}
	}
	return every
}

// due is also true if the last round lies ahead, since a clock has jumped, or if its time cannot be read: only a round reports a failure.
func (k *Keeper) due(ctx context.Context, every time.Duration) bool {
	row, _, err := tablestore.Paged(ctx, k.store).Get([]byte(upkeepKey))
	if err != nil || len(row.Value) != 8 {
		return true
	}
	return k.vault.Now().Sub(time.UnixMilli(int64(binary.BigEndian.Uint64(row.Value)))).Abs() >= every
}
