package bucketvault

import (
	"cmp"
	"context"
	"fmt"
	"sync/atomic"

	"holdfast/bucket/tablestore"
	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/internal/syncmap"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/buckets/commits"
	"holdfast/vault/failure"
	"holdfast/vault/local"
)

// Config names a profile, and says what is done with it.
type Config struct {
	Home    local.Home
	Name    string
	Options local.Options // Adds, Wait, Reads and Serves do not count; Warn is called by several goroutines
	Writes  bool          // the device must have the right to write buckets
	Program string        // is recorded in commits
}

// Vault implements tablestore.Ledger. One session stays open, and takes neither the writer's lock nor the
// local index from other commands. Each change of the ledger has a short session of its own, on the same host.
type Vault struct {
	*commits.Ledger
	cfg    Config
	device ident.PrivateKey
	shared *p2p.Shared // nil if the host is the caller's

	zones   syncmap.Map  // of each node, by its key
	waiting atomic.Int64 // changes of the ledger that wait for another command

	mu      fan.LongLock // held while session is used
	session *vault.Session
	refused error // by the last Sync
}

var _ tablestore.Ledger = (*Vault)(nil)

// Open opens a profile and asks the members once. It refuses a charter of version 1 with vault.ErrNoBuckets,
// and a device without the right with replica.ErrNoRight.
func Open(ctx context.Context, c Config) (*Vault, error) {
	v := &Vault{}
	if c.Options.Shared == nil {
		v.shared = new(p2p.Shared)
		c.Options.Shared = v.shared
	}
	c.Options.Adds, c.Options.Reads, c.Options.Serves = false, false, false
	o := c.Options
	o.Serves, o.Reads = true, !c.Writes
	s, err := vault.Open(ctx, c.Home, c.Name, o)
	if err != nil {
		v.leave()
		return nil, err
	}
	v.cfg, v.session, v.device, v.Ledger = c, s, s.Replica.Profile.Device, commits.New(s.Replica, &v.mu)
	if err := v.check(ctx); err != nil {
		if lapse := failure.Lapse(s, err); lapse != nil {
			err = lapse
		}
		_ = v.Close() // it has written caches only
		return nil, err
	}
	return v, nil
}

func (v *Vault) check(ctx context.Context) error {
	if _, err := v.Sync(ctx); err != nil {
		return err
	}
	if !v.session.Replica.Charter().Upgraded() {
		return fmt.Errorf("%w; upgrade it with: holdfast vault change --upgrade --phrase-file KIT", backuprun.ErrNoBuckets)
	}
	if v.cfg.Writes {
		return backuprun.CheckBuckets(v.session)
	}
	return nil
}

// Close leaves the network. No other method may be running.
func (v *Vault) Close() error {
	v.Ledger.Close()
	defer v.leave()
	return v.session.Close()
}

func (v *Vault) leave() {
	if v.shared != nil {
		v.shared.CloseIdle()
	}
}

// Device returns the key of this machine's lane.
func (v *Vault) Device() ident.PublicKey { return v.device.Public() }

// Charter returns the charter in force, as of the last Sync. Its Terms say what automatic expiry waits for.
func (v *Vault) Charter() ledger.Charter {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.session.Replica.Charter()
}

// Sync implements tablestore.Ledger. It first takes in what other commands have saved in the profile, such as a new grant.
func (v *Vault) Sync(ctx context.Context) (tablestore.Standing, error) {
	v.mu.Lock()
	if p, err := v.cfg.Home.Load(v.cfg.Name); err == nil && p.Vault == v.session.Replica.Vault() && p.Device.Public() == v.Device() {
		v.session.Replica.Profile = p
	}
	v.mu.Unlock()
	st, err := v.Ledger.Sync(ctx)
	v.mu.Lock()
	defer v.mu.Unlock()
	v.refused = err
	return st, err
}

// Lapse returns nil unless the device's grant has ended, or the last Sync has found it revoked. It uses no network.
func (v *Vault) Lapse() *failure.LapseError {
	v.mu.Lock()
	defer v.mu.Unlock()
	return failure.Lapse(v.session, cmp.Or(v.session.Replica.CheckGrant(), v.refused))
}
