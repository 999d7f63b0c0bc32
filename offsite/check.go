package offsite

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/offsite/destination"
	"holdfast/offsite/firstupload"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/offsite/verify"
)

// This file checks a copy without a profile, words or an inventory. It only lists and reads.

// ErrNoCopy says that a storage has no copy of the vault.
var ErrNoCopy = errors.New("no copy of a vault is there")

const (
	maxListed = 20_000_000 // versions; a TiB has about 70,000
	maxVaults = 64
)

// CheckOptions are the choices of a check.
type CheckOptions struct {
	Vault func(ident.CID) bool // which vaults to check; nil for all
	Depth Depth
	Now   time.Time
	// NoLocks says that no locks are expected, so the provider need not answer questions about them.
	NoLocks bool
}

// Report is what a check has found of one vault's copy. Its times are the provider's.
type Report struct {
	Vault     ident.CID
	Snapshots int       // that are not deleted, with the commits of buckets
	Deleted   int       // snapshots whose release has arrived in the last 60 days
	Newest    time.Time // when the last snapshot arrived
	Idle      time.Time // when a run last noted that the vault's gateway had no new writes

	Objects, Bytes int64 // that the snapshots need
	Missing        int   // objects
	Sampled        int
	Damaged        int // of the ledger's files and of the sampled shards, and the Reported ones
	Reported       int // objects of which a friend calls every version damaged
	Foreign        int // delete markers and differing versions of the last 30 days

	Unfinished bool // its first upload has not brought the newest snapshots

	Forked bool // it has branches between which the owner has not chosen; the counts are of the main one

	// LockedUntil is the earliest end of a sampled lock. Unlocked counts the samples without one, and ShortHeld
	// those of held states whose locks are two months behind the promise.
	LockedUntil         time.Time
	Unlocked, ShortHeld int
}

// Check verifies the ledger of each vault at a storage, looks for every shard that it needs, and samples the
// shards and the locks. The oldest vault comes first.
func Check(ctx context.Context, s remote.Store, o CheckOptions) (all []Report, _ error) {
	vaults, err := listVaults(ctx, s, o)
	if err != nil {
		return nil, err
	}
	for _, c := range vaults {
		if err := c.run(ctx); err != nil {
			return nil, fmt.Errorf("check vault %.8s: %w", c.report.Vault.Hex(), err)
		}
		if c.report.Idle, err = lastIdle(ctx, s, c.report.Vault); err != nil {
			return nil, fmt.Errorf("list the copy: %w", err)
		}
		note, err := firstupload.Read(ctx, s, c.report.Vault, time.Time{})
		if err != nil {
			return nil, err
		}
		c.report.Unfinished = len(note.Awaited(func(o layout.Object) bool { return len(c.versions[o]) > 0 })) > 0
		all = append(all, c.report)
	}
	return all, nil
}

// checker checks one vault's copy.
type checker struct {
	store    remote.Store
	options  CheckOptions
	versions map[layout.Object][]remote.Version // without names and delete markers; oldest first
	first    time.Time                          // of all uploads

	mu     sync.Mutex
	report Report
	copied copiedLedger
}

func listVaults(ctx context.Context, s remote.Store, o CheckOptions) ([]*checker, error) {
	vaults, count := map[ident.CID]*checker{}, 0
	for v, err := range s.List(ctx, "") {
		if err != nil {
			return nil, fmt.Errorf("list the copy: %w", err)
		}
		vault, object, ok := layout.Parse(v.Name)
		if !ok || o.Vault != nil && !o.Vault(vault) {
			continue
		}
		if vaults[vault] == nil {
			vaults[vault] = &checker{store: s, options: o, versions: map[layout.Object][]remote.Version{}, first: v.Uploaded, report: Report{Vault: vault}}
		}
		if count++; count > maxListed || len(vaults) > maxVaults {
			return nil, fmt.Errorf("list the copy: it has over %d vaults or %d versions; name one vault", maxVaults, maxListed)
		}
		vaults[vault].add(object, v)
	}
	if len(vaults) == 0 {
		return nil, ErrNoCopy
	}
	return slices.SortedFunc(maps.Values(vaults), func(a, b *checker) int { return a.first.Compare(b.first) }), nil
}

func (c *checker) add(o layout.Object, v remote.Version) {
	if v.Name = ""; v.Uploaded.Before(c.first) {
		c.first = v.Uploaded
	}
	switch {
	case !v.Marker:
		c.versions[o] = append(c.versions[o], v)
	case c.isRecent(v):
		c.report.Foreign++
	}
}

func (c *checker) isRecent(v remote.Version) bool {
	return c.options.Now.Sub(v.Uploaded) < destination.LockWarning
}

func (c *checker) run(ctx context.Context) error {
	for _, all := range c.versions {
		slices.SortStableFunc(all, func(a, b remote.Version) int { return a.Uploaded.Compare(b.Uploaded) })
	}
	if err := c.countOverwrites(ctx); err != nil {
		return err
	}
	if err := c.readLedger(ctx); err != nil {
		return err
	}
	var present []layout.Object
	wanted := c.wanted()
	for o, w := range wanted {
		if !slices.ContainsFunc(c.versions[o], w.fits) {
			c.report.Missing++
			continue
		}
		present, c.report.Objects, c.report.Bytes = append(present, o), c.report.Objects+1, c.report.Bytes+w.size
	}
	for _, o := range present { // a copy may have no spares, and is whole without them
		if spares := c.versions[o.AsSpare()]; len(spares) > 0 {
			wanted[o.AsSpare()], present = want{anySize, wanted[o].held}, append(present, o.AsSpare())
			c.report.Objects, c.report.Bytes = c.report.Objects+1, c.report.Bytes+spares[0].Size
		}
	}
	present = slices.DeleteFunc(present, c.countReported)
	probes := chooseProbes(present, c.report.Bytes, c.options.Depth, rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64())))
	return forAll(ctx, probes, func(ctx context.Context, p probe) error { return c.sample(ctx, p, wanted[p.Object]) })
}

// countReported counts an object as damaged if the listing says so of all its versions, and reports whether it did.
func (c *checker) countReported(o layout.Object) bool {
	if slices.ContainsFunc(c.versions[o], func(v remote.Version) bool { return !v.Bad }) {
		return false
	}
	c.report.Damaged++
	c.report.Reported++
	return true
}

// want is an object that the copy must have.
type want struct {
	size int64
	held time.Time
}

const anySize = -1

func (w want) fits(v remote.Version) bool { return v.Size == w.size || w.size == anySize }

func (c *checker) sample(ctx context.Context, p probe, w want) error {
	intact, locked, err := c.bestLock(ctx, p, w)
	if err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	r, now := &c.report, c.options.Now
	switch r.Sampled++; {
	case !intact:
		r.Damaged++
		return nil
	case !locked.After(now):
		r.Unlocked++
	case locked.Before(destination.PromisedUntil(now, w.held).Add(-destination.Promise)):
		r.ShortHeld++
	}
	if !locked.IsZero() && (r.LockedUntil.IsZero() || locked.Before(r.LockedUntil)) {
		r.LockedUntil = locked
	}
	return nil
}

// bestLock returns the longest lock of an intact version. A repeated upload leaves two, and a run renews one.
func (c *checker) bestLock(ctx context.Context, p probe, w want) (intact bool, locked time.Time, _ error) {
	name, tried := p.Name(c.report.Vault), 0
	for _, v := range c.versions[p.Object] {
		v.Name = name
		if !w.fits(v) || v.Bad || tried > maxOthers {
			continue
		}
		tried++
		ok, err := c.isIntact(ctx, p, v)
		var until time.Time
		if ok {
			until, err = c.lockOf(ctx, v)
		}
		if err != nil {
			return false, locked, err
		}
		intact, locked = intact || ok, later(locked, until)
	}
	return intact, locked, nil
}

func (c *checker) lockOf(ctx context.Context, v remote.Version) (time.Time, error) {
	until, err := c.store.LockedUntil(ctx, v)
	isDeclined := errors.Is(err, remote.ErrAnswer) || errors.Is(err, remote.ErrRefused)
	if isDeclined && c.options.NoLocks {
		return time.Time{}, nil
	}
	return until, err
}

func (c *checker) isIntact(ctx context.Context, p probe, v remote.Version) (bool, error) {
	if p.IsParity() {
		return isIntactParity(ctx, c.store, v)
	}
	if p.Kind == layout.Shard {
		return isIntactShard(ctx, c.store, p.Key(c.report.Vault), v, p.group)
	}
	if !p.Spare && c.copied.files[p.Object].ID == v.ID { // it has just been verified
		return true, nil
	}
	content, err := readLedgerFile(ctx, c.store, p.Kind, v)
	return err == nil && verify.InAnyBranch(c.copied.charters, p.Object, content), err
}
