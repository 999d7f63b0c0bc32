package offsite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"holdfast/internal/ident"
	"holdfast/offsite/destination"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
)

const (
	// atOnce is how many requests are on their way to the destination.
	atOnce = 16
	// saveEvery bounds what a killed run forgets. The next run finds that by a listing, and does not send it again.
	saveEvery = time.Minute
	// savedAtOnce is for how many segments a save adds that much again, so that saving takes the same share of any run.
	savedAtOnce = 1 << 14
)

// mirror brings one destination up to a vault. It knows neither files nor the network, so a model can run it.
type mirror struct {
	store    remote.Store
	source   source
	now      func() time.Time
	random   *rand.Rand
	progress *Progress
	isAsked  bool // see RunOptions
	// persist makes both durable, the record first.
	persist func(destination.Record, *inventory) error

	wanted *wantedSet // nil while the vault is away

	hasListed  bool            // the run has listed the copy
	hasReadAll bool            // the run has verified every byte
	found      int64           // see remote.SpaceState.Found
	doubted    []layout.Object // see askWitness

	mu     sync.Mutex // guards the rest while requests run side by side
	inv    *inventory
	record destination.Record
	tally  Tally
	saved  time.Time

	unreplaced error // why the run could not replace some file
	gap        error // the same, unless that is only a spare
}

// Tally counts what a run has done.
type Tally struct {
	Sent, SentBytes int64
	Renewed         int64 // locks
	Deleted         int64 // objects
	Sampled         int64 // objects
	Unserved        int64 // releases and requests that no member has
	Healed          int64 // segments that were put back into the vault
	OnlySampled     bool  // it has verified the copy without reading every byte
}

// update does a run, and saves what it has learnt also when it fails.
func (m *mirror) update(ctx context.Context, depth Depth) error {
	m.saved = m.now()
	p, unread := m.source.Plan(ctx)
	if unread != nil {
		unread = fmt.Errorf("%w: %w", ErrVault, unread)
	}
	if m.wanted = nil; p == nil { // the copy may now be all that is left, so its locks must not run out
		return cmp.Or(m.renew(ctx), m.save(), unread)
	}
	m.wanted = p.wanted()
	err := m.follow(ctx, p, depth, unread == nil)
	return cmp.Or(err, m.save(), unread, m.unreplaced)
}

// follow takes the steps of a run.
func (m *mirror) follow(ctx context.Context, p *plan, depth Depth, isNewest bool) error {
	uncompared := m.compare(ctx, p, m.isAsked || depth > Weekly)
	v, err := m.survey(ctx, p, depth)
	if err != nil {
		m.noteNeeds()
		return cmp.Or(m.renew(ctx), err)
	}
	work := func() error { return m.advance(ctx, p, isNewest) }
	return cmp.Or(m.verifyAfter(ctx, v, work), uncompared)
}

// advance changes the copy. Locks come before uploads, which may take weeks or fail. Deletions come after
// them, since it matters whether the copy has caught up.
func (m *mirror) advance(ctx context.Context, p *plan, isNewest bool) error {
	m.noteNeeds()
	if err := cmp.Or(m.renew(ctx), m.checkLosses(p)); err != nil {
		return err
	}
	m.releaseAnswered(p)
	freed := m.freed(ctx, p)
	if err := cmp.Or(m.adoptStrays(ctx), m.adoptTrash(ctx, freed)); err != nil {
		return err
	}
	return m.catchUp(ctx, p, freed, isNewest)
}

// catchUp stores what is missing and deletes what is due. If that has made room, it stores again.
func (m *mirror) catchUp(ctx context.Context, p *plan, freed map[layout.Object]ident.CID, isNewest bool) error {
	lost, err := m.storeMissing(ctx, p, isNewest)
	if ctx.Err() != nil || errors.Is(err, context.Canceled) || errors.Is(err, remote.ErrAway) {
		return err
	}
	var undeleted error
	deleted := m.tally.Deleted
	if err == nil && lost == nil && isNewest {
		undeleted = m.letGo(ctx, freed, m.hasRelease, true)
	} else {
		undeleted = m.letGoBehind(ctx, p, freed, err, isNewest)
	}
	if err != nil && m.tally.Deleted > deleted {
		lost, err = m.storeMissing(ctx, p, isNewest)
	}
	if err == nil || IsFull(err) {
		err = cmp.Or(err, m.addSpares(ctx, p))
	}
	m.record.Full = IsFull(err)
	return cmp.Or(err, lost, undeleted)
}

// storeMissing stores all that the destination lacks but spares, and notes when the copy is complete.
func (m *mirror) storeMissing(ctx context.Context, p *plan, isNewest bool) (lost, err error) {
	isFirst := m.isFirstUpload(p)
	if lost, err = m.uploadWhatFits(ctx, p); err != nil {
		return lost, err
	}
	lost = cmp.Or(lost, m.gap)
	checksNote := isFirst || m.hasListed || m.isAsked
	if checksNote && isNewest {
		m.withdrawNote(ctx, p)
	}
	if m.inv.Whole = true; lost == nil && isNewest {
		m.record.Complete, m.record.Uncommitted = p.At, p.Uncommitted
	}
	return lost, nil
}

// noteNeeds gives each item the end of its hold. One that the vault needs is not released, whatever was noted.
func (m *mirror) noteNeeds() {
	m.inv.changeAll(func(o layout.Object, it *item) {
		held, needed := m.wanted.lookUp(o)
		it.Held = held
		if needed {
			it.Released = time.Time{}
		}
	})
}

// change runs a function under the mutex, and saves from time to time.
func (m *mirror) change(do func()) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if do(); m.now().Sub(m.saved).Abs() < saveEvery*time.Duration(1+m.inv.familyCount()/savedAtOnce) {
		return nil
	}
	return m.save()
}

// changeItem is change for one item.
func (m *mirror) changeItem(o layout.Object, do func(*item)) error {
	return m.change(func() {
		it := m.inv.getOrNew(o)
		do(it)
		m.inv.put(o, it)
	})
}

func (m *mirror) save() error {
	m.summarize()
	switch err := m.persist(m.record, m.inv); {
	case err != nil && m.record.SameDisk: // a lack of room is then the copy's too
		return fmt.Errorf("%s: %w", errUnsaved.Error(), err)
	case err != nil:
		return fmt.Errorf("%w: %w", errUnsaved, err)
	}
	m.saved = m.now()
	return nil
}

// summarize brings the record up to the inventory. One that is being rebuilt says nothing of the earliest lock.
func (m *mirror) summarize() {
	r := &m.record
	var objects, bytes int64
	var earliest time.Time
	found := false
	for _, it := range m.inv.all() {
		if it.Kept != nil {
			objects, bytes, r.LongestLock = objects+1, bytes+it.Kept.Size, later(r.LongestLock, it.Locked)
		}
		if it.isKept() && (!found || it.Locked.Before(earliest)) {
			earliest, found = it.Locked, true
		}
	}
	if m.inv.Whole || !r.IsComplete() {
		r.Objects, r.Bytes, r.LockedUntil = objects, bytes, earliest
	}
}

func (m *mirror) name(o layout.Object) string { return o.Name(m.inv.vault) }

// forAll calls a function for some things side by side, and stops at the first error.
func forAll[T any](ctx context.Context, all []T, do func(context.Context, T) error) error {
	return forEach(ctx, slices.Values(all), do)
}

// forEach is forAll for a sequence.
func forEach[T any](ctx context.Context, all iter.Seq[T], do func(context.Context, T) error) error {
	g, running := errgroup.WithContext(ctx)
	g.SetLimit(atOnce)
	for one := range all {
		if running.Err() != nil {
			break
		}
		g.Go(func() error { return do(running, one) })
	}
	return cmp.Or(g.Wait(), ctx.Err())
}

// isGeneral reports whether an error would also meet the requests for other objects.
func isGeneral(err error) bool {
	return remote.IsGeneral(err)
}
