package release

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/book"
	"holdfast/node/members"
	"holdfast/node/metrics"
	"holdfast/node/volume"
)

// This file holds the way of released shards out of a node.
//
// SPEC: The holder verifies a release certificate under its charter, proved by successions from the first.
// It asks the members before it moves a shard to the trash, and again before it erases it and keeps a tombstone.

// Follower follows the release certificates of the vaults that have shards here.
type Follower struct {
	FollowerConfig
	loop *bg.Loop

	networks *members.Scheduler
	most     int // releases of an unlisted vault that are followed at once

	erasing  fan.LongLock // one vault's shards at a time: they share a budget
	visiting sync.RWMutex // shared by the loop's visits, which Obey keeps out

	mu      sync.Mutex
	due     map[ident.CID]time.Time // when a vault is looked at next
	hurried map[ident.CID]bool      // something has happened since it was begun to look at
	ahead   map[teller]int64        // where learnUndos goes on
	resting map[ident.CID]*resting  // of vaults with many releases
	noneDue bool                    // in the last run
	round   *members.Round          // see unchanged
}

// FollowerConfig holds the dependencies of a Follower.
type FollowerConfig struct {
	Volume    *volume.Volume
	Charters  *members.Charters
	Witnesses members.Witnesses
	Doubt     func() error // of this machine's clock
	Budget    int64        // as configured
	Now       func() time.Time
	Meters    *metrics.Meters
	Log       *slog.Logger

	Summaries *members.Summaries // nil to ask all members in every look
	Changes   *bg.Changes        // of the volume and the clock; with nil the loop never rests

	// Ordered reports whether the owner has ended the waits of a request, and may do so under a charter. Nil
	// stands for never.
	Ordered func(under ledger.Charter, request ident.CID) bool
}

// How often a vault is looked at: several times while its shards are in the trash, and
// no less often than that.
const (
	lookPart     = 8
	lookVaultMin = time.Second
	lookVaultMax = time.Hour
	followEvery  = time.Second // how often the loop asks which vault is due
)

// NewFollower returns a Follower that is idle until Run is called.
func NewFollower(config FollowerConfig) *Follower {
	r := &Follower{FollowerConfig: config, most: book.MaxReleases}
	r.due, r.hurried = map[ident.CID]time.Time{}, map[ident.CID]bool{}
	r.ahead, r.resting = map[teller]int64{}, map[ident.CID]*resting{}
	r.networks = members.NewScheduler(r.Volume, r.Log)
	r.loop = bg.NewLoop("follow releases", followEvery, r.runOnce, bg.RestsFor(r.Changes, r.untilDue), bg.Log(r.Log))
	return r
}

// Run follows releases until ctx ends.
func (r *Follower) Run(ctx context.Context) error { return r.networks.Within(r.loop.Run)(ctx) }

// Hurry has a vault looked at with the next run.
func (r *Follower) Hurry(vault ident.CID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.due, vault)
	r.hurried[vault] = true
	r.Changes.Report()
}

// untilDue returns how long no vault is due, unless one is hurried or gets its first shard.
func (r *Follower) untilDue() time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.noneDue {
		return 0
	}
	now, wait := r.Now(), lookVaultMax
	for _, due := range r.due {
		wait = min(wait, due.Sub(now))
	}
	return wait
}

// runOnce looks at every vault that is due: members that are silent keep only their own vaults
// waiting.
func (r *Follower) runOnce(ctx context.Context) error {
	vaults, err := r.dueVaults(ctx)
	r.mu.Lock()
	r.noneDue = err == nil && len(vaults) == 0
	r.mu.Unlock()
	if err != nil || len(vaults) == 0 {
		return nil // a paused volume: nothing leaves it
	}
	return volume.IgnorePaused(r.networks.Each(ctx, vaults, func(ctx context.Context, vault ident.CID) error {
		r.visit(ctx, vault)
		return ctx.Err()
	}))
}

// visit looks at a vault and notes when it is due again.
func (r *Follower) visit(ctx context.Context, vault ident.CID) {
	if ctx.Err() != nil {
		return
	}
	r.visiting.RLock()
	defer r.visiting.RUnlock()
	began := r.Now()
	r.mu.Lock()
	look := r.lookIfChanged
	if r.hurried[vault] {
		look = r.look
	}
	delete(r.hurried, vault)
	r.mu.Unlock()
	wait, err := look(ctx, vault)
	if err != nil {
		r.Log.Debug("cannot process releases for now", "vault", vault.String(), "reason", err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.hurried[vault] {
		r.due[vault] = began.Add(wait)
	}
	delete(r.hurried, vault)
}

func (r *Follower) dueVaults(ctx context.Context) (due []ident.CID, err error) {
	var usage map[ident.CID]book.Usage
	if err := r.Volume.Use(ctx, func(p *volume.Stores) error {
		usage = p.Book.VaultUsage()
		return nil
	}); err != nil {
		return nil, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.hurried, func(v ident.CID, _ bool) bool { return usage[v].Shards == 0 })
	maps.DeleteFunc(r.due, func(v ident.CID, _ time.Time) bool { return usage[v].Shards == 0 })
	maps.DeleteFunc(r.ahead, func(at teller, _ int64) bool { return usage[at.vault].Shards == 0 })
	maps.DeleteFunc(r.resting, func(v ident.CID, _ *resting) bool { return usage[v].Shards == 0 })
	now := r.Now()
	for v := range usage {
		if !r.due[v].After(now) {
			due = append(due, v)
		}
	}
	slices.SortFunc(due, ident.CID.Compare)
	return due, nil
}

// lookIfChanged is look, but asks nothing about a vault that is unchanged. With a short trash time the
// summaries may be too old.
func (r *Follower) lookIfChanged(ctx context.Context, vault ident.CID) (time.Duration, error) {
	if r.Summaries != nil {
		chain, err := r.Charters.Remembered(ctx, vault)
		if err == nil && lookAgainIn(chain.Current().Terms().Trash) == lookVaultMax && r.unchanged(ctx, chain.Current()) {
			return lookVaultMax, r.bringBack(ctx, vault)
		}
	}
	return r.look(ctx, vault)
}

// look learns what was released in a vault and follows it. It returns when to look
// again.
func (r *Follower) look(ctx context.Context, vault ident.CID) (time.Duration, error) {
	chain, err := r.Charters.Newest(ctx, vault)
	old := errors.Is(err, members.ErrOldCharter)
	if err != nil && !old {
		return lookVaultMax, err
	}
	wait := lookAgainIn(chain.Current().Terms().Trash)
	err = errors.Join(err, r.learn(ctx, chain), r.bringBack(ctx, vault))
	if old { // shards may come back, and none leaves
		return wait, err
	}
	return wait, errors.Join(err, r.follow(ctx, chain))
}

func lookAgainIn(trash time.Duration) time.Duration {
	return min(max(trash/lookPart, lookVaultMin), lookVaultMax)
}

// follow does with every certified release what its members confirm. What is one
// release's trouble does not keep the others.
func (r *Follower) follow(ctx context.Context, chain ledger.Chain) error {
	var ids []ident.CID
	l := &looking{Follower: r, chain: chain}
	err := r.Volume.Use(ctx, func(p *volume.Stores) (err error) {
		ids, err = p.Book.Releases(chain.ID(), false)
		l.resting = r.restingIn(p, chain.ID(), len(ids))
		return err
	})
	if err != nil || len(ids) == 0 {
		return err
	}
	// SPEC: While its clock is in doubt, a holder removes no released, provisional or moved shard.
	if err := r.Doubt(); err != nil {
		return err
	}
	for some := range slices.Chunk(l.resting.choose(ids, r.Now()), askAtOnce) {
		err = errors.Join(err, l.followSome(ctx, some))
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	return err
}

// looking is one look at the releases that are followed in a vault.
type looking struct {
	*Follower
	chain   ledger.Chain
	resting *resting
	strays  strays
}

// followSome asks the members about releases, so that one who hangs is waited for once, and does
// what the answers allow.
func (r *looking) followSome(ctx context.Context, ids []ident.CID) error {
	chain := r.chain
	said, err := r.confirm(ctx, chain, ids)
	if err != nil {
		return err
	}
	var disowned []ident.CID
	for i, id := range ids {
		switch c := said[i]; {
		case ctx.Err() != nil:
			return ctx.Err()
		case c.isUndone():
			r.Hurry(chain.ID()) // the next look brings back what is in the trash
			err = errors.Join(err, r.Volume.Use(ctx, func(p *volume.Stores) error { return p.Book.UndoRelease(chain.ID(), id) }))
		case c.isDisowned():
			r.resting.wake(id)
			disowned = append(disowned, id)
		case !r.resting.rests(id, r.Now()):
			err = errors.Join(err, r.followOne(ctx, id, c))
		}
	}
	if len(disowned) == 0 {
		return err
	}
	return errors.Join(err, r.Volume.Use(ctx, func(p *volume.Stores) error { return r.mover(p).disown(ctx, chain.ID(), disowned) }))
}

// followOne does what the members' answers allow with a release: what is on the shelf goes to
// the trash, and what has been there long enough is erased.
func (r *looking) followOne(ctx context.Context, id ident.CID, c confirmation) error {
	chain := r.chain
	if !c.mayTrash() {
		return fmt.Errorf("deletion %v: %d of %d members confirm it, %d have undone it, %d have another rule set in force",
			id, c.certified, c.members, c.undone, c.elsewhere)
	}
	return r.Volume.Use(ctx, func(p *volume.Stores) error {
		k, known, err := p.Book.Release(chain.ID(), id)
		if err != nil || !known || k.Undone {
			return err
		}
		release, err := ledger.ReadReleaseCertificate(k.Cert)
		if err != nil {
			return err
		}
		m := r.mover(p)
		m.strays = &r.strays
		if err := m.discard(ctx, release); err != nil {
			return err
		}
		trash := trashTime(chain, release)
		if r.isOrdered(chain, release) {
			trash, m.budget = 0, math.MaxInt64
		}
		if c.mayErase() {
			err = r.erase(ctx, m, release, trash+c.longer(chain))
		}
		if left, anyErr := m.any(ctx, release); err == nil && anyErr == nil && !left {
			r.resting.wake(id)
			return p.Book.DropReleases(chain.ID(), id)
		}
		if r.resting != nil {
			r.resting.rest(id, m.nextDue(release, ledger.Time(k.Since).Add(trash)), lookAgainIn(trash))
		}
		return err
	})
}

func (r *Follower) erase(ctx context.Context, m mover, release ledger.Release, stay time.Duration) error {
	r.erasing.Lock()
	defer r.erasing.Unlock()
	return m.erase(ctx, release, stay)
}

// trashTime is how long shards stay in the trash: by the strictest charter that has
// been in force since the release.
func trashTime(chain ledger.Chain, release ledger.Release) time.Duration {
	since := chain.Since(release.Charter)
	if len(since) == 0 {
		since = chain.Since(chain.ID())
	}
	return ledger.Strictest(since...).Trash
}

// bringBack calls back what releases that were undone have put into the trash.
func (r *Follower) bringBack(ctx context.Context, vault ident.CID) error {
	return r.Volume.Use(ctx, func(p *volume.Stores) error {
		undone, err := p.Book.Releases(vault, true)
		r.mu.Lock()
		rest := r.resting[vault]
		r.mu.Unlock()
		if err != nil || rest.hasRecalled(undone) {
			return err
		}
		if err = r.mover(p).recall(ctx, vault, undone); err == nil {
			rest.noteRecalled(undone)
		}
		return err
	})
}

func (r *Follower) mover(p *volume.Stores) mover {
	return mover{trash: p.Shelf, book: p.Book, budget: r.Budget, usage: p.Shelf.Usage, now: r.Now, meters: r.Meters, log: r.Log}
}
