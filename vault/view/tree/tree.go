package tree

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/fan"
	"holdfast/internal/system/memory"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

// Source is one snapshot's data.
type Source interface {
	snapshot.Source
	Close()
}

// Vault is a vault as of one moment.
type Vault struct {
	catalog.Choice
	Name string
	// Read may be called by several goroutines at once. Its context lasts as long as the Source.
	Read func(context.Context, catalog.Snapshot) (Source, error)
	// Buckets is nil for a vault without any. It is called when their folder is entered, also after Close.
	Buckets func(context.Context) (Buckets, error)
	// Close is called after all its Sources were closed.
	Close func()
}

// Config says what a Tree shows. Warn and Failed are called by several goroutines at once, and may
// be told the same thing again.
type Config struct {
	Connect func(context.Context) (Vault, error)
	Every   time.Duration // between looks for new snapshots and moved shards; 0 for never
	Warn    func(string)
	Failed  func(error) // told of what could not be opened or read
}

// Refusals of a Tree.
var (
	// ErrNotFound says that a folder was read and has no such name. No other error says so.
	ErrNotFound = errors.New("no such file or folder")
	// ErrClosed says that the Tree was closed.
	ErrClosed = errors.New("the snapshots are no longer served")
)

// Bytes that are kept in memory, decrypted.
const (
	objectRoom = 32 << 20
	chunkRoom  = 48 << 20
)

// Tree is all snapshots of a vault. It is safe for concurrent use.
type Tree struct {
	cfg      Config
	layout   atomic.Pointer[layout]
	work     bg.Group
	stop     context.CancelCauseFunc // of the sources
	closed   atomic.Bool
	sources  sources
	objects  *cache[*treeObject]
	chunks   *cache[[]byte]
	searched *cache[[]byte] // keeps nothing: it only ends its loads with the Tree

	refreshing fan.LongLock
}

// New lists the snapshots. The caller closes the Tree.
func New(ctx context.Context, cfg Config) (*Tree, error) {
	// A source fetches parts of the index long after the read that has opened it.
	life, stop := context.WithCancelCause(context.WithoutCancel(ctx))
	t := &Tree{cfg: cfg, stop: stop}
	t.sources.read = func(v Vault, s catalog.Snapshot) (Source, error) {
		t.warnIncomplete(s)
		return v.Read(life, s)
	}
	t.objects = newCache(&t.work, memory.Pick(4<<20, 8<<20, objectRoom), func(o *treeObject) int { return o.bulk })
	t.chunks = newCache(&t.work, memory.Pick(8<<20, 16<<20, chunkRoom), func(p []byte) int { return len(p) })
	t.searched = newCache(&t.work, 0, func(p []byte) int { return len(p) })
	t.sources.buckets.loads = newCache(&t.work, 2*slotBulk, func(Buckets) int { return 0 })
	if err := t.Refresh(ctx); err != nil {
		t.Close()
		return nil, err
	}
	t.work.Go("refresh", bg.NewLoop("refresh", cfg.Every, func(ctx context.Context) error {
		if err := t.Refresh(ctx); err != nil && ctx.Err() == nil {
			cfg.Warn(fmt.Sprintf("cannot look for new snapshots, so latest may be out of date: %v", err))
		}
		return nil
	}).Run)
	return t, nil
}

// Refresh lists the snapshots again. Open files stay readable; after an error the old list stays.
func (t *Tree) Refresh(ctx context.Context) error {
	t.refreshing.Lock()
	defer t.refreshing.Unlock()
	v, err := t.cfg.Connect(ctx)
	if err != nil {
		return err
	}
	if n := len(v.Closed); n > 0 {
		last := v.Closed[n-1]
		t.cfg.Failed(fmt.Errorf("snapshots that cannot be opened: %d, the last %.8s of device %s: %w", n, last.ID(), last.Device, last.Closed))
	}
	l := newLayout(v, t.cfg.Warn)
	t.sources.switchTo(&connection{Vault: v, users: 1})
	t.sources.buckets.renew(v.Buckets)
	t.layout.Store(l)
	return nil
}

// Name returns the vault's name.
func (t *Tree) Name() string { return t.layout.Load().name }

// Snapshots returns the folders of all snapshots, oldest first. The slice is shared.
func (t *Tree) Snapshots() []Entry { return t.layout.Load().snapshots }

// Close ends all reading and leaves the vault.
func (t *Tree) Close() {
	t.closed.Store(true)
	t.stop(ErrClosed)
	_ = t.work.Close(context.Background()) // fails only with its context
	t.sources.switchTo(nil)
	t.sources.buckets.closeFirst(len(t.sources.buckets.kept))
}

// failed reports that an entry could not be read, unless its reader gave up.
func (t *Tree) failed(ctx context.Context, e Entry, err error) error {
	err = fmt.Errorf("cannot read %s:%s: %w", strings.TrimPrefix(e.Snapshot.Title(), "snapshot "), e.Path, err)
	if ctx.Err() == nil && !t.closed.Load() {
		t.cfg.Failed(err)
	}
	return err
}

// warnIncomplete says what a snapshot lacks. A copy of its folders succeeds, and shows no sign of that.
func (t *Tree) warnIncomplete(s catalog.Snapshot) {
	const next = "; holdfast snapshots lists the others"
	if s.Info.Partial {
		t.cfg.Warn(fmt.Sprintf("snapshot %.8s is partial: it lacks what its backup had not finished yet%s", s.ID(), next))
	}
	if n := s.Info.Stats.Unread; n > 0 {
		t.cfg.Warn(fmt.Sprintf("snapshot %.8s is incomplete: its backup could not read %d of the items completely%s", s.ID(), n, next))
	}
	for _, text := range s.FlawTexts() {
		t.cfg.Warn(text + next)
	}
}
