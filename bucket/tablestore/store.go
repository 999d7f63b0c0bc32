package tablestore

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/lockfile"
)

const (
	saveEvery  = 10 * time.Second
	followTime = time.Second      // between two looks of a reading gateway at the holders
	followSync = 10 * time.Second // and at the ledger

	firstRetry = time.Second
	lastRetry  = 30 * time.Second
)

// ErrLocked says that another process uses the folder.
var ErrLocked = errors.New("another gateway of this vault runs on this machine")

// Config says how a Store is opened.
type Config struct {
	Ledger Ledger
	Dir    string           // for the local copy of the table; it has keys and values in the clear
	Device ident.PrivateKey // of the Ledger's lane; without it the Store only reads

	// Owner is the key from the words. With it the Store takes over from another writer.
	Owner ident.PrivateKey
	// At, with Owner, takes over the table as it was at that time. Open then returns only a Store that writes.
	// Without Device, the Store shows that time until it is closed, and no Store of the present may use Dir later.
	At time.Time
	// Only, without Device and At, loads some rows once and follows no later write. No Store of all rows may use Dir.
	Only table.Selection
	// Salvage opens a Store that only reads whatever the writer has stored. It follows the newest commit that can be used.
	Salvage bool
	// Without names operators or nodes that are gone for good. If they do not answer, their open logs count as empty.
	Without []ident.PublicKey

	// Standby lets the Store follow another process of its device, and write whenever that is gone.
	Standby bool
	Host    string // names this machine in commits; may be empty

	// CacheSize limits the disk cache of sealed content in Dir. With 0 no cache is read or written.
	// A negative size removes it, and only the keys of records are kept.
	CacheSize int64

	CommitEvery time.Duration    // how long a change may stay uncommitted; 0 is an hour
	CommitAfter int64            // bytes from which a commit is made sooner, and that one appends of a run; 0 is 256 MiB
	Log         *slog.Logger     // may be nil
	Waits       func() bool      // reports whether the Ledger waits for another command now; may be nil
	Now         func() time.Time // decides when a commit is due; time.Now if nil
}

// Store implements table.Store in a vault.
type Store struct {
	*replica
	cfg     Config
	ledger  Ledger
	log     *slog.Logger
	lock    *lockfile.Lock
	stop    context.CancelFunc
	running sync.WaitGroup
	unsaved chan struct{}

	longUpload chan struct{}    // is held while a chunk of a long upload waits for the journal
	wanted     chan table.Chunk // for the prefetchers

	id       [16]byte // of this process, in manifests
	epoch    atomic.Pointer[epoch]
	move     atomic.Pointer[move] // for the next commit or restart; may be nil
	reads    atomic.Bool          // it will never write
	follows  atomic.Bool          // it reads, and enough nodes have answered its last look
	followed atomic.Int64         // when the last such look began, in milliseconds
	awaited  atomic.Int64         // the last result of AwaitEarlier, in milliseconds
	counters counters
	pins     pins

	keys      atomic.Value          // a []byte for manifest.Keys
	label     atomic.Int64          // for manifest.Label; 0 except during CommitLabelled
	rewinding atomic.Pointer[Scope] // the rows that a Rewind changes

	// These belong to the goroutine that restarts.
	wrote     bool      // it has been the writer
	patient   bool      // the last fence has given no certain cut
	notBefore time.Time // when the lease of a former writer ends
	vigil     vigil
}

var _ table.Store = (*Store)(nil)

// Open opens the table of a vault, and keeps it current until Close. It returns after one attempt to become the
// writer. If that fails but the table can be read, the Store keeps trying, and State says why it does not write.
// A second writer is refused with ErrLocked or ErrOtherWriter.
func Open(ctx context.Context, cfg Config) (*Store, error) {
	s := &Store{cfg: cfg, ledger: cfg.Ledger, log: cfg.Log, unsaved: make(chan struct{}, 1), pins: pins{counts: map[uint64]int{}}}
	s.wanted = make(chan table.Chunk)
	s.longUpload = make(chan struct{}, 1)
	if s.log == nil {
		s.log = slog.New(slog.DiscardHandler)
	}
	_, _ = rand.Read(s.id[:]) // it never fails
	s.reads.Store(cfg.Device.IsZero())
	err := s.openDir()
	if err != nil {
		return nil, err
	}
	var e *epoch
	if s.showsPast() {
		if err = s.loadPast(ctx); err != nil && !errors.Is(err, errIncomplete) {
			return nil, errors.Join(err, s.closeDir())
		}
	} else if s.showsPart() {
		if err = s.loadPart(ctx); err != nil {
			return nil, errors.Join(err, s.closeDir())
		}
	} else if s.reads.Load() {
		err = s.follow(ctx, &election{}, true)
	} else if !cfg.At.IsZero() {
		if e, err = s.takeOverAt(ctx, cfg.At); err != nil {
			return nil, errors.Join(err, s.closeDir())
		}
	} else if e, err = s.restart(ctx); errors.Is(err, errDamaged) {
		e, err = s.restart(ctx) // which rebuilds the copy
	}
	empty := !s.local.usable() && !cfg.Standby || s.terms.Load() == nil
	if err != nil && (!cfg.Salvage && (empty || errors.Is(err, ErrOtherWriter) || errors.Is(err, ErrUnusable)) || ctx.Err() != nil) {
		return nil, errors.Join(err, s.closeDir())
	}
	s.note(err)
	life, stop := context.WithCancel(context.WithoutCancel(ctx))
	s.stop = stop
	s.running.Go(func() { s.run(life, e) })
	s.running.Go(func() { s.keepSaving(life) })
	s.running.Go(func() { s.keepSavingKeys(life) })
	for range prefetchers {
		s.running.Go(func() { s.keepPrefetching(life) })
	}
	return s, nil
}

func (s *Store) openDir() error {
	if err := linkguard.MkdirAll(s.cfg.Dir, 0o700); err != nil {
		return err
	}
	s.lock = lockfile.New(filepath.Join(s.cfg.Dir, "lock"))
	locked, err := s.lock.TryLock()
	if err != nil {
		return err
	}
	if !locked {
		return fmt.Errorf("%w: %s is in use", ErrLocked, s.cfg.Dir)
	}
	_ = linkguard.RemoveAll(filepath.Join(s.cfg.Dir, pastDir)) // what a killed process has left only takes room
	if s.replica, err = openReplica(s.ledger, filepath.Join(s.cfg.Dir, "table.db")); err != nil {
		return errors.Join(err, s.lock.Unlock())
	}
	s.openDiskCache()
	s.openKeyFile()
	return nil
}

func (s *Store) closeDir() error {
	for _, cache := range s.cacheFiles() {
		_ = cache.Close() // it is only a cache
	}
	return errors.Join(s.local.close(), s.lock.Unlock())
}

// Close makes a last commit if the Store writes, and gives that up when ctx ends. Nothing acknowledged is lost
// either way: the next start finds it in the open logs. Close is called once.
func (s *Store) Close(ctx context.Context) error {
	var err error
	if e := s.epoch.Load(); e != nil {
		e.ending.Store(true)
		err = e.inTurn(ctx, func(ctx context.Context) error { return e.commit(ctx, true) })
	}
	s.stop()
	s.running.Wait()
	return errors.Join(err, s.closeDir())
}

// writing returns the epoch, or why there is none.
func (s *Store) writing() (*epoch, error) {
	if e := s.epoch.Load(); e != nil {
		return e, nil
	}
	if s.reads.Load() {
		return nil, table.ErrReadOnly
	}
	if err := s.trouble(); errors.Is(err, ErrStandby) {
		return nil, err
	}
	return nil, table.ErrUnavailable
}

// Update implements table.Store.
func (s *Store) Update(ctx context.Context, change func(table.Tx) error) error {
	e, err := s.writing()
	if err != nil {
		return err
	}
	if table.MakesRoom(ctx) {
		return e.update(ctx, journal.RoomForExpiry, change)
	}
	return e.update(ctx, journal.RoomForRows, change)
}

// Commit makes a commit that has every transaction which has returned.
func (s *Store) Commit(ctx context.Context) (c Commit, err error) {
	e, err := s.writing()
	if err != nil {
		return c, err
	}
	err = e.inTurn(ctx, func(ctx context.Context) error {
		err := e.commit(ctx, false)
		c = s.current().Commit
		return err
	})
	return c, err
}

// run writes, restarts after each epoch, and only reads once another gateway has taken over.
func (s *Store) run(ctx context.Context, e *epoch) {
	for retry := firstRetry; !s.reads.Load(); {
		var err error
		if e != nil {
			err, retry = e.serve(ctx), firstRetry
			if e.ending.Load() {
				return
			}
			if e = nil; s.cfg.Standby {
				err = s.stepDown(err)
			}
		} else if e, err = s.restart(ctx); e != nil {
			s.note(nil)
			continue
		}
		if ctx.Err() != nil {
			return
		}
		s.note(err)
		s.reads.Store(errors.Is(err, ErrOtherWriter))
		if errors.Is(err, ErrStandby) {
			retry = lookEvery
		} else if s.cfg.Standby {
			retry = min(retry, lastStandbyRetry)
		}
		bg.Sleep(ctx, retry)
		retry = min(2*retry, lastRetry)
	}
	for (s.showsPast() || s.showsPart()) && bg.Sleep(ctx, followSync) {
		_, _ = s.elect(ctx) // it only keeps the device's grant and the nodes' addresses current
	}
	var last election
	var synced time.Time
	for bg.Sleep(ctx, followTime) {
		again := time.Since(synced) >= followSync
		if again {
			synced = time.Now()
		}
		if err := s.follow(ctx, &last, again); ctx.Err() == nil && (err != nil || s.cfg.Device.IsZero()) {
			s.note(err)
		}
	}
}

// follow applies what the holders show now, without a fence.
func (s *Store) follow(ctx context.Context, last *election, sync bool) (err error) {
	defer func(began time.Time) {
		if err != nil {
			s.follows.Store(false)
		} else if s.follows.Load() {
			s.followed.Store(began.UnixMilli())
		}
	}(s.ledger.Now())
	if sync {
		e, err := s.elect(ctx)
		if err != nil {
			last.Proven = false
			return err
		}
		*last = e
	}
	if last.lanes == nil {
		return table.ErrUnavailable
	}
	h, err := last.head()
	if err != nil && (!s.cfg.Salvage || h.Epoch == 0) {
		return err
	}
	el := *last
	el.Proven = el.Proven && err == nil
	_, failure := s.followHead(ctx, el, h)
	return cmp.Or(err, failure)
}

// Version is the same for two states of one Store only if their rows are.
type Version struct{ loads, transaction uint64 }

// Followed returns the version of a Store that only reads, and a time at which the holders had nothing newer. That is in
// milliseconds, and 0 if none is known.
func (s *Store) Followed() (v Version, until int64) {
	until = s.followed.Load()
	return Version{s.local.resets.Load(), s.Transactions()}, until
}

func (s *Store) followHead(ctx context.Context, el election, h head) (*journal.Poll, error) {
	poll := journal.Ask(ctx, s.question(h, followTime))
	end, err := s.advance(ctx, h, poll, nil, func(end journal.Position) bool { return el.Proven && s.expendable(h, poll, end) })
	s.follows.Store(err == nil && el.Proven && poll.Verdict(end) != journal.Undecided)
	return poll, err
}

func (s *Store) question(h head, grace time.Duration) journal.Question {
	q := h.question(*s.terms.Load(), s.ledger.Logs, s.cfg.Without, grace)
	if at := s.local.durable.Load().At; s.local.usable() && at.Log < q.From && q.From-at.Log <= farBehind {
		q.From = at.Log
	}
	return q
}

// expendable reports whether a local copy that goes beyond the end of the chain may be given up.
// It counts the loss if so.
//
// SPEC: A writer that knows of an acknowledged record behind the cut waits for every seat that is not gone.
func (s *Store) expendable(h head, poll *journal.Poll, end journal.Position) bool {
	ok := poll.Verdict(end) != journal.Undecided && (!s.dropsAcknowledged(h, end) || len(poll.Unheard()) == 0)
	if ok && s.dropsAcknowledged(h, end) {
		s.noteLost(end)
	}
	return ok
}

func (s *Store) noteLost(cut journal.Position) {
	s.counters.lost.Add(1)
	s.log.Error("acknowledged writes are lost: more nodes have lost data than the vault allows for", "log", cut.Log, "offset", cut.Offset)
}

// SPEC: Only a record that is known to be durable is waited for or reported as lost.
func (s *Store) dropsAcknowledged(h head, cut journal.Position) bool {
	followed := s.cfg.Standby && h.Commit.Lane == s.lane() && h.Epoch == s.local.saved.Load().Epoch
	return (followed || s.wroteLocally(h)) && behind(s.local.durable.Load().Acknowledged, cut)
}

func behind(p, cut journal.Position) bool {
	return p.Log > cut.Log || p.Log == cut.Log && p.Offset > cut.Offset
}

// wroteLocally reports whether a commit's process has used this local copy.
func (s *Store) wroteLocally(h head) bool {
	return h.Epoch > 0 && h.Writer == s.local.saved.Load().Writer
}

func (s *Store) keepSaving(ctx context.Context) {
	tick := time.NewTicker(saveEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		case <-s.unsaved:
		}
		for _, cache := range s.cacheFiles() {
			cache.MakeRoom()
		}
		if !s.local.usable() {
			continue
		}
		if err := s.local.save(); err != nil {
			s.log.Warn("the local copy of the table cannot be saved", "error", err)
			bg.Sleep(ctx, firstRetry)
		}
	}
}

func (s *Store) now() time.Time {
	if s.cfg.Now == nil {
		return time.Now()
	}
	return s.cfg.Now()
}
