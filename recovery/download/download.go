package download

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/system/linkguard"
	"holdfast/offsite/firstupload"
	"holdfast/offsite/remote"
	"holdfast/recovery/disks"
	"holdfast/recovery/offline"
	"holdfast/seal"
	"holdfast/vault/local"
	"holdfast/vault/replica"
)

// Subfolder is the folder that a download makes in Config.Dir. It changes nothing beside it.
const Subfolder = "holdfast-download"

// ErrTooEarly says that the copy had nothing of the vault at the time that was asked for.
var ErrTooEarly = errors.New("the copy had nothing of the vault at that time")

// Config says which copy to read, and where the download goes.
type Config struct {
	Store remote.Store
	// InPlace, if set, is the Store's folder. It is then read where it is, and nothing is downloaded.
	InPlace string
	Dir     string    // gets the Subfolder
	AsOf    time.Time // later uploads are left out; zero for none. It excludes InPlace
	// Key has the vault's ID, its secret, or both.
	Key   offline.Config
	Limit int64 // bytes per second; 0 for none

	Warn func(format string, args ...any)
	// Terms chooses the wording of the warnings. It may be nil.
	Terms prose.Terms
	// Listed, if set, is called before the ledger is downloaded. Its error ends Open.
	Listed func(c *Copy, ledger Cost) error
}

// Cost is what is still to be downloaded.
type Cost struct {
	Files, Bytes int64
	InRanges     int64 // of Bytes; they are an estimate
}

// Room returns the bytes that stay in the folder.
func (c Cost) Room() int64 { return c.Bytes - c.InRanges }

// Copy is one vault's off-site copy as it was at a time. It is safe for concurrent use. The caller closes it.
type Copy struct {
	Vault ident.CID
	Kit   local.Kit  // zero unless Config.Key has opened an intact charter
	Dir   string     // has what is read
	Disks *disks.Set // fetches a segment when it is read
	// Unusable counts the names in the ledger of which no version verifies. They are junk, or damaged.
	Unusable int
	// Unnamed counts the segments that are left out because no verified entry introduces them.
	Unnamed int
	// Unarrived are the newer backups and commits that are left out, because the copy lacks their entry and some of their data.
	Unarrived []offline.Snapshot
	// Successor is known when Config.Listed is called.
	Successor Successor

	cfg  Config
	note firstupload.Note
	*listing
	line     line
	ranges   ranges
	segments map[ident.CID]*segment  // that verified entries introduce, and the orphans
	prevs    map[ident.CID]ident.CID // the entry before each verified one
	orphans  []ident.CID
	fail     context.CancelCauseFunc
	failure  atomic.Pointer[error]
	unlock   func()

	mu sync.Mutex // guards segments, prevs, orphans and Unusable while the ledger is downloaded
}

// Open lists the copy and downloads its ledger. It continues an earlier download in the same folder.
//
// The Copy is read under the context that Open returns. That ends when a segment cannot be fetched on demand,
// so a broken line is never taken for lost data: see Failure.
func Open(ctx context.Context, cfg Config) (_ *Copy, _ context.Context, err error) {
	ctx, fail := context.WithCancelCause(ctx)
	cfg.Store = remote.PastBadBlocks(cfg.Store, warnOfGaps(cfg.Warn))
	c := &Copy{
		cfg: cfg, Vault: cfg.Key.Vault, Dir: cmp.Or(cfg.InPlace, filepath.Join(cfg.Dir, Subfolder)), segments: map[ident.CID]*segment{},
		prevs: map[ident.CID]ident.CID{}, fail: fail, unlock: func() {},
	}
	c.line.open(cfg.Store, cfg.Limit)
	if cfg.InPlace != "" {
		err = c.openInPlace(ctx)
	} else {
		err = c.download(ctx)
	}
	if err != nil {
		c.Close()
		return nil, nil, err
	}
	return c, ctx, nil
}

// openInPlace goes on where a failing disk cannot be listed: only the upload times depend on that.
func (c *Copy) openInPlace(ctx context.Context) (err error) {
	if c.listing, err = list(ctx, c.cfg.Store, c.cfg.AsOf); err != nil && ctx.Err() == nil {
		c.cfg.Warn("not all of the copy can be listed: %v", err)
	}
	if err := c.identify(ctx); err != nil {
		return err
	}
	if err := c.readNotes(ctx); err != nil && ctx.Err() == nil {
		c.cfg.Warn("cannot tell whether the first upload to the copy has finished: %v", err)
	}
	return c.announce(Cost{})
}

func (c *Copy) download(ctx context.Context) (err error) {
	if c.listing, err = list(ctx, c.cfg.Store, c.cfg.AsOf); err != nil {
		return fmt.Errorf("list the copy: %w", err)
	}
	vaults, err := c.candidates(c.Vault)
	if err != nil {
		return err
	}
	if err := c.lock(ctx); err != nil {
		return err
	}
	checks := map[ident.CID]*check{}
	for _, vault := range vaults {
		if checks[vault], err = c.takeCharters(ctx, vault); err != nil {
			return err
		}
	}
	if err := c.identify(ctx); err != nil {
		return err
	}
	if checks[c.Vault] == nil { // an earlier download has left it in the folder
		return fmt.Errorf("%w %s", offline.ErrNoVault, c.Vault)
	}
	if err := c.readNotes(ctx); err != nil {
		return err
	}
	if err := c.markTwins(ctx); err != nil {
		return err
	}
	if err := c.takeBranches(ctx, checks[c.Vault]); err != nil {
		return err
	}
	if err := c.takeNamed(ctx, checks[c.Vault]); err != nil {
		return err
	}
	if err := c.findOrphans(ctx); err != nil {
		return err
	}
	if err := cmp.Or(c.setAsideOthers(), c.keepNote()); err != nil {
		return err
	}
	c.ranges.open(ctx, c)
	if err := c.findDisks(ctx, func(id ident.CID) { c.endOn(ctx, c.fetch(ctx, id)) }); err != nil {
		return err
	}
	err = c.findNewestOrphans(ctx)
	return cmp.Or(c.Failure(), err)
}

// endOn takes the result of a request that a reader has caused. An error ends the Copy's context: see Failure.
func (c *Copy) endOn(ctx context.Context, err error) {
	if err != nil && ctx.Err() == nil {
		c.failure.CompareAndSwap(nil, &err)
		c.fail(err)
	}
}

func (c *Copy) lock(ctx context.Context) error {
	if err := linkguard.MkdirAll(c.Dir, 0o700); err != nil {
		return err
	}
	unlock, err := local.LockFile(ctx, filepath.Join(c.Dir, "lock"), "download", local.Options{})
	if errors.Is(err, local.ErrBusy) {
		return fmt.Errorf("download into %s: %w", c.Dir, err)
	}
	if err == nil {
		c.unlock = unlock
	}
	return err
}

func (c *Copy) findDisks(ctx context.Context, fetch func(ident.CID)) error {
	set, err := disks.Find(ctx, disks.Config{From: []string{c.Dir}, Warn: c.cfg.Warn, Terms: c.cfg.Terms, Fetch: fetch, Distant: &c.ranges})
	if errors.Is(err, disks.ErrNoVolume) && !errors.Is(err, os.ErrPermission) {
		return offline.ErrNoVault
	}
	if err != nil {
		return err
	}
	if c.Disks != nil {
		c.Disks.Close()
	}
	c.Disks = set
	return nil
}

// identify finds the vault that the key opens. A damaged charter is left to recovery/offline, which can often salvage it.
func (c *Copy) identify(ctx context.Context) error {
	if err := c.findDisks(ctx, nil); err != nil {
		return err
	}
	key := c.cfg.Key
	hasSecret := len(key.Shares) > 0 || key.Entropy != (seal.Entropy{})
	if !hasSecret {
		return nil
	}
	key.Disks = c.Disks
	kit, err := offline.Unlock(ctx, key)
	if errors.Is(err, offline.ErrNoCharter) && c.Vault.Defined() {
		return nil
	}
	if err == nil {
		c.Kit, c.Vault = kit, kit.Vault
	}
	return err
}

func (c *Copy) announce(ledger Cost) error {
	if c.cfg.Listed == nil {
		return nil
	}
	return c.cfg.Listed(c, ledger)
}

// IsInPlace reports whether the copy is read where it is.
func (c *Copy) IsInPlace() bool { return c.cfg.InPlace != "" }

// Received returns how many bytes have been downloaded.
func (c *Copy) Received() int64 { return c.line.received.Load() }

// Failure returns why a segment could not be fetched on demand; nil if all could. Readers then fail with other errors.
func (c *Copy) Failure() error {
	if failure := c.failure.Load(); failure != nil {
		return *failure
	}
	return nil
}

// Replica opens the copy for a profile, as offline.Replica does.
func (c *Copy) Replica(ctx context.Context, h local.Home, p local.Profile, o local.Options) (*replica.Replica, offline.Unused, error) {
	rep, unused, err := offline.Replica(ctx, c.Disks, h, p, o)
	if len(c.orphans) > 0 { // their entry is not in the folder
		unused.Damaged++
	}
	return rep, unused, err
}

// Close leaves the download in its folder, and the Store open.
func (c *Copy) Close() {
	c.fail(nil)
	if c.Disks != nil {
		c.Disks.Close()
	}
	c.unlock()
}
