package book

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"sync"
	"time"

	"go.etcd.io/bbolt"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/mapped"
	"holdfast/store"
)

// Book says, for every shard on the volume, for whom it is kept and how long at
// least. It decides nothing alone: a shard that the book does not know is kept as if
// it had just arrived. So changes are written behind, a second or so; what a receipt
// promises is on disk before the receipt is signed. All of it can be found again:
// from the shelf, and by asking the vaults' members.
type Book struct {
	db        *mapped.DB
	hold      time.Duration // kept at least, from the put or from when it was found
	now       func() time.Time
	MaxVaults int // vaults

	Doubt func() error // of this machine's clock; see leaving
	Room  Room

	Changes *bg.Changes // is told of changed records and logs; may be nil

	flushing sync.Mutex // one transaction at a time
	flushed  uint64     // the last flush that has succeeded; guarded by flushing

	// Letting a shard go excludes entering it and promising to keep it.
	letting sync.RWMutex

	mu      sync.Mutex
	flushes uint64               // that have begun
	pending map[store.Key]change // not in a transaction yet
	writing map[store.Key]change // in the transaction that is being written
	lists   deviceLists
	accounts
	writingAccounts map[Account]Usage // of devices, as the transaction that is being written leaves them

	inventories inventories
	leftovers   leftovers
}

// change is a record as it shall be.
type change struct {
	Record
	gone bool
}

var (
	bucketShards   = []byte("shards")
	bucketCharters = []byte("charters")
	bucketAccounts = []byte("accounts")
	bucketChains   = []byte("chains")     // vault, number -> the link that brought a charter
	bucketReleases = []byte("releases")   // vault, release -> kept
	bucketShown    = []byte("shown")      // vault -> members of the charters that peers have shown
	bucketCursors  = []byte("cursors")    // vault, operator -> the next of its releases
	bucketTombs    = []byte("tombstones") // shard -> tombstone
	bucketErased   = []byte("erased")     // hour since 1970 -> bytes erased in it
	bucketIllCoded = []byte("illcoded")   // vault, segment -> lane
	bucketMoved    = []byte("moved")      // shard that another node holds now, in the trash -> its CID and size
	bucketOwners   = []byte("owners")     // vault -> OwnerLane, where this node is no member
	bucketSources  = []byte("sources")    // vault -> the network from which a stranger brought it
	bucketUsers    = []byte("users")      // vault that came without a grant -> the network of its first device, or noUser
)

// Bounds of what a node keeps in its book.
const (
	maxPending = 2048 // changes that may wait; a put above that writes them itself
	MaxVaults  = 4096 // vaults that may have shards here; see vaultslots.go
)

// Open opens the book at path. A damaged one, and no other, is put aside for an empty one.
func Open(path string, hold time.Duration, now func() time.Time) (*Book, error) {
	return mapped.OpenOrReplace(path, "book", func() (*Book, error) { return tryBook(path, hold, now) })
}

func tryBook(path string, hold time.Duration, now func() time.Time) (*Book, error) {
	db, err := mapped.OpenWhole(path, bbolt.Options{Timeout: 5 * time.Second, FreelistType: bbolt.FreelistMapType})
	if err != nil {
		return nil, fmt.Errorf("open shard records: %w", err)
	}
	b := &Book{db: db, hold: hold, now: now, Doubt: func() error { return nil }, MaxVaults: MaxVaults, pending: map[store.Key]change{}, accounts: newAccounts()}
	b.lists.unsaved = map[ident.CID]OwnerLane{}
	err = b.load()
	if err == nil {
		err = atomicfile.SyncDirIfAble(filepath.Dir(path)) // the file may be new
	}
	if err == nil {
		// Opening it has gone through all of it.
		err = db.Forget()
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("open shard records: %w", err), db.Close())
	}
	return b, nil
}

// load sums the vaults' accounts. It does not go through the shards.
func (b *Book) load() error {
	return b.db.Update(func(tx *bbolt.Tx) error {
		for _, name := range [][]byte{
			bucketShards, bucketCharters, bucketAccounts, bucketChains, bucketReleases, bucketCursors, bucketTombs, bucketErased, bucketOwners, bucketIllCoded, bucketSources,
			bucketMoved, bucketUsers, bucketShown,
		} {
			if _, err := tx.CreateBucketIfNotExists(name); err != nil {
				return err
			}
		}
		if err := checkOwners(tx); err != nil {
			return err
		}
		return tx.Bucket(bucketAccounts).ForEach(func(k, v []byte) error {
			a, u, err := decodeAccount(k, v)
			if err == nil {
				addTo(b.vaults, a.Vault, u)
			}
			return err
		})
	})
}

// Close writes pending changes and closes the database.
func (b *Book) Close() error { return errors.Join(b.Flush(), b.db.Close()) }

// Used returns what one device of a vault has on this volume.
func (b *Book) Used(vault ident.CID, device ident.PublicKey) Usage {
	b.mu.Lock()
	defer b.mu.Unlock()
	u, _ := b.usage(Account{vault, device}) // it is only shown
	return u.plus(b.logs[Account{vault, device}])
}

// VaultUsage returns what each vault has on this volume.
func (b *Book) VaultUsage() map[ident.CID]Usage {
	b.mu.Lock()
	defer b.mu.Unlock()
	return maps.Clone(b.vaults)
}

// UsedByVault returns what one vault has on this volume.
func (b *Book) UsedByVault(vault ident.CID) Usage {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.vaults[vault]
}

// HasShards reports whether a vault has any shard, or any lane of logs, on this volume.
func (b *Book) HasShards(vault ident.CID) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.vaults[vault].Shards > 0
}

// Reserve sets a part of the quotas aside for a put that begins; 0 is no quota. The
// caller ends with release, after arrived.
func (b *Book) Reserve(of Account, size, deviceQuota, vaultQuota int64) (release func(), err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if err := b.openAccount(of); err != nil {
		return nil, err
	}
	if err := b.accounts.reserve(of, size, deviceQuota, vaultQuota); err != nil {
		return nil, err
	}
	return func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.accounts.release(of, size)
	}, nil
}

// Get returns a shard's record.
func (b *Book) Get(key store.Key) (Record, bool, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.lookup(key)
}

// lookup is Get for a caller that holds the lock.
func (b *Book) lookup(key store.Key) (r Record, known bool, err error) {
	for _, m := range []map[store.Key]change{b.pending, b.writing} {
		if c, ok := m[key]; ok && c.gone {
			return Record{}, false, nil
		} else if ok {
			return c.Record, true, nil
		}
	}
	err = b.db.View(func(tx *bbolt.Tx) error {
		v := tx.Bucket(bucketShards).Get(EncodeShardKey(key))
		if v == nil {
			return nil
		}
		known = true
		r, err = decodeRecord(v)
		return err
	})
	if err != nil {
		return Record{}, false, fmt.Errorf("read shard records: %w", err)
	}
	return r, known, nil
}

// change replaces a shard's record by what f makes of it, at once for everybody who
// looks, and on disk with the next flush. If f says no the shard is forgotten.
func (b *Book) change(key store.Key, f func(r Record, known bool) (Record, bool)) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.changeLocked(key, f)
}

func (b *Book) changeLocked(key store.Key, f func(r Record, known bool) (Record, bool)) error {
	old, known, err := b.lookup(key)
	if err != nil {
		return err
	}
	r, keep := f(old, known)
	if !known && !keep || known && keep && r == old {
		return nil
	}
	if err := errors.Join(b.openAccount(Account{key.Vault, old.Device}), b.openAccount(Account{key.Vault, r.Device})); err != nil {
		return err
	}
	if known {
		b.add(key, old, -1)
	}
	if keep {
		b.add(key, r, 1)
	}
	b.pending[key] = change{r, !keep}
	if there := known && !old.Trashed; there != (keep && !r.Trashed) {
		b.inventories.changed(key)
	}
	return nil
}

// Arriving is called before a put: what is here already is kept while it lasts.
func (b *Book) Arriving(key store.Key) error {
	if err := b.FlushIfFull(); err != nil {
		return err
	}
	b.letting.RLock()
	defer b.letting.RUnlock()
	return b.change(key, func(r Record, known bool) (Record, bool) {
		r.Until = max(r.Until, b.holdUntil())
		return r, known
	})
}

// Arrived enters a shard that is durable on the shelf. Another device's claim to a
// shard that is in the book changes nothing, unless it is provisional and nobody knows whose it was,
// or it was in the trash: then it has come anew. One that went into the trash while it was
// put is called back by recall, which may be nil.
func (b *Book) Arrived(key store.Key, device ident.PublicKey, nonce [16]byte, size int64, recall func() error) error {
	b.letting.RLock()
	defer b.letting.RUnlock()
	if r, _, err := b.Get(key); err != nil {
		return err
	} else if r.Trashed && recall != nil {
		if err := recall(); err != nil {
			return err
		}
	}
	return b.change(key, func(r Record, known bool) (Record, bool) {
		if known && !r.Trashed && r.Device != device && (r.Certified || !r.Device.IsZero()) {
			return r, true
		}
		return Record{
			Device: device, Nonce: nonce, Size: size, Until: max(r.Until, b.holdUntil()), Certified: r.Certified && !r.Trashed,
		}, true
	})
}

// Found enters a shard that is on the shelf and not in the book, or not as one that
// is there.
func (b *Book) Found(key store.Key, size int64) error {
	return b.change(key, func(r Record, known bool) (Record, bool) {
		if known {
			r.Trashed = false
			return r, true
		}
		return Record{Size: size, Until: b.foundUntil()}, true
	})
}

func (b *Book) holdUntil() int64 { return b.now().Add(b.hold).UnixMilli() }

// Promise makes it durable that shards, all of which are in the book, are kept to
// until at least, and then calls check, during which none of them is let go. For
// shards that have just arrived nothing has to be written for that: see covered.
func (b *Book) Promise(keys []store.Key, until time.Time, check func() error) error {
	b.letting.RLock()
	defer b.letting.RUnlock()
	b.UnmarkLeftovers(keys...)
	for _, key := range keys {
		missing := false
		err := b.change(key, func(r Record, known bool) (Record, bool) {
			missing = !known
			r.Until = max(r.Until, until.UnixMilli())
			return r, known
		})
		if err == nil && missing {
			err = store.ErrNotFound
		}
		if err != nil {
			return fmt.Errorf("promise shard %v: %w", key, err)
		}
	}
	all, err := b.covered(keys, until)
	if err == nil && !all {
		err = b.Flush()
	}
	if err != nil {
		return err
	}
	return check()
}

// covered reports whether a crash that loses every change that is not on disk keeps
// the shards to until all the same: what the book on disk says of each is long
// enough, or it says nothing of it, so that the shard is found on the shelf and kept
// as if it had just arrived.
func (b *Book) covered(keys []store.Key, until time.Time) (bool, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if until.UnixMilli() > b.holdUntil() {
		return false, nil
	}
	all := true
	err := b.db.View(func(tx *bbolt.Tx) error {
		shards := tx.Bucket(bucketShards)
		for _, key := range keys {
			if c, ok := b.writing[key]; ok && (c.gone || c.Until < until.UnixMilli()) {
				all = false
			}
			v := shards.Get(EncodeShardKey(key))
			if v == nil {
				continue
			}
			r, err := decodeRecord(v)
			if err != nil {
				return err
			}
			all = all && r.Until >= until.UnixMilli()
		}
		return nil
	})
	if err != nil {
		return false, fmt.Errorf("read shard records: %w", err)
	}
	return all, nil
}

// MarkCertified marks every shard of these segments as part of a certified entry.
func (b *Book) MarkCertified(vault ident.CID, segments []ident.CID) error {
	for _, s := range segments {
		if err := b.certifiedOne(vault, s); err != nil {
			return err
		}
	}
	return b.FlushIfFull()
}

func (b *Book) certifiedOne(vault, segment ident.CID) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	keys, err := b.shardsOf(vault, segment)
	for _, key := range keys {
		err = errors.Join(err, b.changeLocked(key, func(r Record, known bool) (Record, bool) {
			r.Certified = true
			return r, known
		}))
	}
	return err
}

// shardsOf returns the keys of a segment's shards, for a caller that holds the lock.
func (b *Book) shardsOf(vault, segment ident.CID) (keys []store.Key, err error) {
	for _, m := range []map[store.Key]change{b.pending, b.writing} {
		for key := range m {
			if key.Vault == vault && key.Segment == segment {
				keys = append(keys, key)
			}
		}
	}
	prefix := segmentPrefix(vault, segment)
	err = b.db.View(func(tx *bbolt.Tx) error {
		c := tx.Bucket(bucketShards).Cursor()
		for k, _ := c.Seek(prefix); k != nil && bytes.HasPrefix(k, prefix); k, _ = c.Next() {
			key, err := DecodeShardKey(k)
			if err != nil {
				return err
			}
			keys = append(keys, key)
		}
		return nil
	})
	return keys, err
}

// RemoveProvisional calls remove, and forgets the shard if that succeeds, unless the shard is
// not due any more. Nobody can be promised the shard meanwhile.
func (b *Book) RemoveProvisional(key store.Key, remove func() error) (gone bool, err error) {
	b.letting.Lock()
	defer b.letting.Unlock()
	r, known, err := b.leaving(key)
	if err != nil || known && !r.Due(b.now()) {
		return false, err
	}
	if err := remove(); err != nil {
		return false, err
	}
	return true, b.Forget(key)
}

// Forget takes a shard that is not on the shelf any more out of the book.
func (b *Book) Forget(key store.Key) error {
	return b.change(key, func(r Record, _ bool) (Record, bool) { return r, false })
}
