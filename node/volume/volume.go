package volume

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/audit"
	"holdfast/node/identity"
	"holdfast/node/metrics"
	"holdfast/node/nodeconfig"
	"holdfast/store"
	"holdfast/store/diskshare"
)

// Volume is the main disk that a node offers, and with it the others, which are closed
// while it is away. It can go away under the running node: not
// mounted any more, broken, emptied. Then it is paused: its stores are closed, every
// use is refused with store.ErrPaused, and nothing is made in its place. When the
// same volume is back it is opened again.
//
// What matters most is that an emptied volume never comes back by itself: with it
// went the locks of this node's votes, and who has lost those must not vote again
// under the same key. Its marker went with them, and no code but Init and Renew,
// which make a new vote key, writes one.
type Volume struct {
	Config
	losses *lossQueue

	mu      sync.Mutex
	parts   *Stores // nil while it is paused
	why     error   // why it is paused
	closed  bool
	closing sync.WaitGroup // stores that are being closed
	busy    bool           // so are some

	stuck map[string]error // by volume: why the last pass of its drain has left shards
}

// Config is what a Volume needs. The callbacks may be nil, and may be called during Open.
type Config struct {
	Dir      string // the node's folder
	Keys     identity.Keyring
	Volumes  *nodeconfig.VolumeList
	Probes   *Probes                                          // nil: disks are not probed
	Audits   audit.Rules                                      // of the board
	Doubt    func() error                                     // of this machine's clock
	Allowed  func(vault ident.CID) (quota int64, listed bool) // see policy.Policy.Allowed; nil: no quota, and none listed
	ListsAny func() bool                                      // whether the operator has listed any vault; nil: none
	Meters   *metrics.Meters
	Now      func() time.Time
	Log      *slog.Logger

	Ordered func(under ledger.Charter, request ident.CID) bool // see member.Config; nil: never

	Accounts *diskshare.Accounts // that the seats of a store share; nil for any other node

	Stopwatch func() time.Time // measures a gateway's silence, and the age of a credit; nil: the system's monotonic clock

	Changes *bg.Changes // is told when shard records or logs change, and when the volume is back

	OnResume       func()              // the main volume is available again
	OnDisksChanged func()              // another volume has appeared or was removed
	OnLost         func()              // a shard's file has vanished; there may be more
	OnDamaged      func(key store.Key) // a copy is damaged, or lies on a bad sector
}

func notify(callback func()) {
	if callback != nil {
		callback()
	}
}

// Open opens the volume, or starts paused if it is not there, or if the system refuses
// something: a full disk, a limit, a folder of somebody else. That may pass, and a node that
// has ended does not notice. Other errors are the operator's to deal with.
func Open(ctx context.Context, c Config) (*Volume, error) {
	v := &Volume{Config: c}
	v.losses = &lossQueue{volume: v, node: c.Keys.Cert.Node, loop: bg.NewLoop("report lost shards", 0, v.RecordLosses, bg.Log(c.Log))}
	p, err := v.openStores(ctx, true)
	var system syscall.Errno
	if err != nil && !errors.Is(err, store.ErrPaused) {
		if !errors.As(err, &system) {
			return nil, fmt.Errorf("open volume: %w", err)
		}
		err = unopened(err)
	}
	v.parts, v.why = p, err
	if err != nil {
		v.Log.Error("volume is missing: no shards are accepted, and nothing is written to its path", "error", err, "hint", AdviceOn(err).String())
	}
	return v, nil
}

// unopened is the reason of a volume that is there and cannot be opened.
func unopened(err error) error {
	return fmt.Errorf("%w: it cannot be opened (%w)", store.ErrPaused, err)
}

// Use calls f with the stores of the volume. It is store.ErrPaused if the volume is
// not there, also if it went away meanwhile: what was done to it then is not done.
func (v *Volume) Use(ctx context.Context, f func(p *Stores) error) error {
	p, err := v.enter(ctx)
	if err != nil {
		return err
	}
	defer p.users.Done()
	err = f(p)
	if gone := p.first.Check(context.WithoutCancel(ctx)); errors.Is(gone, store.ErrPaused) {
		v.pause(p, gone)
		return gone
	}
	if failed := p.failed(); failed != nil {
		failed = unopened(failed)
		v.pause(p, failed)
		return failed
	}
	if err != nil && v.Paused() != nil {
		return fmt.Errorf("%w (%v)", store.ErrPaused, err)
	}
	return err
}

func (v *Volume) enter(ctx context.Context) (*Stores, error) {
	if err := v.stands(); err != nil {
		return nil, err
	}
	v.mu.Lock()
	p, why := v.parts, v.why
	if p != nil {
		p.users.Add(1)
	}
	v.mu.Unlock()
	if p == nil {
		return nil, why
	}
	if err := p.first.Check(ctx); err != nil {
		p.users.Done()
		if errors.Is(err, store.ErrPaused) {
			v.pause(p, err)
		}
		return nil, err
	}
	return p, nil
}

// Paused returns why the volume is paused, nil while it is there.
func (v *Volume) Paused() error {
	v.mu.Lock()
	why := v.why
	v.mu.Unlock()
	if why != nil {
		return why
	}
	return v.stands()
}

func (v *Volume) stands() error {
	return v.Probes.still(filepath.Join(v.Dir, nodeconfig.VolumeName))
}

// pause takes stores out of use, and closes them when nobody uses them any more.
func (v *Volume) pause(p *Stores, why error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.parts != p {
		return
	}
	v.parts, v.why, v.busy = nil, why, true
	close(p.Gone)
	v.closing.Go(func() {
		p.users.Wait()
		if err := p.close(); err != nil && !errors.Is(err, store.ErrPaused) {
			v.Log.Warn("volume closed", "error", err)
		}
		v.mu.Lock()
		defer v.mu.Unlock()
		v.busy = false
	})
	v.Log.Error("volume paused: no shards are accepted, and nothing is written to its path", "error", why, "hint", AdviceOn(why).String())
}

// Watch looks whether the volume is still there, or there again.
func (v *Volume) Watch(ctx context.Context) error {
	v.mu.Lock()
	there, wait := v.parts != nil, v.busy || v.closed
	v.mu.Unlock()
	if wait {
		return nil
	}
	if there {
		if err := v.Use(ctx, func(p *Stores) error { return p.followSettings(ctx) }); !errors.Is(err, store.ErrPaused) {
			return err
		}
		return nil
	}
	p, err := v.openStores(ctx, false)
	if err != nil {
		v.stay(err)
		return nil
	}
	return v.resume(p)
}

// stay keeps the newest reason, and says so if it is a new one.
func (v *Volume) stay(err error) {
	if !errors.Is(err, store.ErrPaused) {
		err = unopened(err)
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.why.Error() != err.Error() {
		v.Log.Error("volume stays paused", "error", err, "hint", AdviceOn(err).String())
	}
	v.why = err
}

func (v *Volume) resume(p *Stores) error {
	v.mu.Lock()
	if v.closed {
		v.mu.Unlock()
		return p.close()
	}
	v.parts, v.why = p, nil
	v.mu.Unlock()
	v.Log.Info("volume is back")
	v.Changes.Report()
	notify(v.OnResume)
	return nil
}

// closeLimit is how long Close waits for operations that use the volume.
const closeLimit = 15 * time.Second

// Close waits until nobody uses the volume, and closes it.
func (v *Volume) Close() error {
	v.mu.Lock()
	p := v.parts
	v.parts, v.closed = nil, true
	if v.why == nil {
		v.why = fmt.Errorf("%w: the node is stopping", store.ErrPaused)
	}
	v.mu.Unlock()
	if p != nil {
		close(p.Gone)
	}
	// What waits for a disk that stands still is left to the end of the process.
	if err := WithTimeout(closeLimit, func() error { v.closing.Wait(); return nil }); err != nil || p == nil {
		return err
	}
	if err := WithTimeout(closeLimit, func() error { p.users.Wait(); return nil }); err != nil {
		return err
	}
	if err := p.close(); err != nil && !errors.Is(err, store.ErrPaused) {
		return err
	}
	return nil
}

// IgnorePaused leaves it to others to say that a volume is not there.
func IgnorePaused(err error) error {
	if errors.Is(err, store.ErrPaused) {
		return nil
	}
	return err
}
