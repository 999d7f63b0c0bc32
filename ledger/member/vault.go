package member

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	bolt "go.etcd.io/bbolt"

	"holdfast/internal/ident"
	"holdfast/internal/syncmap"
	"holdfast/ledger"
)

// vault is one accepted vault.
type vault struct {
	store     *Store
	id        ident.CID
	signed    ident.Signed                    // the first charter
	now       atomic.Pointer[constitution]    // the charters, and this node under them
	forgotten atomic.Pointer[ident.PublicKey] // vote key of this node whose locks were lost; nil for none
	dirs      dirs

	files   sync.Mutex // held while files of entries are written behind or repaired
	packer  sync.Mutex // held while loose files are packed
	placing sync.Mutex // held while a placement is kept

	drilling sync.Mutex // held while a drill report is kept

	writing    syncmap.Map // entry -> channel: see lockEntry
	ownerFiles sync.Mutex  // see lockOwnerFiles

	releasing sync.Mutex // held while requests, opinions, releases and confirmations are kept
	repeats   repeats    // guarded by releasing
	needing   sync.Mutex // held by a reader that works out needs
	live      live       // guarded by needing
	held      holdings   // who holds what
	summary   summaryCache
	damage    damage

	followed syncmap.Map // lane -> entry: see noteFollowed
	past     syncmap.Map // lane -> entries: see FollowPast

	changing sync.RWMutex // shared by all changes until they are written: see changeJudged

	begun   int64        // number of changes that were tried; belongs to whoever has the group's turn
	written atomic.Int64 // which of them was the last that is on the disk, with all that belongs to it

	mu        sync.Mutex // guards what follows
	unsettled int        // certified entries that are not among the files
	settling  bool       // they are being written
	arrived   int        // certificates since the loose files were counted
	packing   bool       // they are being packed
	due       *time.Timer
	closed    bool
}

// newVault judges a first charter.
func (s *Store) newVault(signed ident.Signed) (*vault, error) {
	chain, err := ledger.NewChain(signed)
	if err != nil {
		return nil, err
	}
	v := &vault{store: s, id: chain.ID(), signed: signed, dirs: vaultDir(s.cfg.Dir, chain.ID()), repeats: repeats{}}
	v.dirs.account = &account{store: s, vault: v.id}
	v.dirs.packOf, v.dirs.damaged = v.packOf, v.noteDamaged
	v.now.Store(s.founded(chain))
	return v, nil
}

// founded is what this node is under a vault's first charter, which has no starts.
func (s *Store) founded(chain ledger.Chain) *constitution {
	key, _ := s.keyOf(chain.First())
	return &constitution{chain: chain, key: key, ready: true}
}

func (s *Store) loadVault(id ident.CID, x index) (*vault, error) {
	signed, err := x.charter()
	if err != nil {
		return nil, err
	}
	v, err := s.newVault(signed)
	if err != nil {
		return nil, err
	}
	if v.id != id {
		return nil, fmt.Errorf("rule set of vault %s: %w", v.id, ErrCorrupt)
	}
	chain, err := x.chain(v.chain())
	if err != nil {
		return nil, err
	}
	s.keys.used(chain.Since(id)...)
	now, err := v.under(x, chain)
	if err != nil {
		return nil, err
	}
	v.now.Store(now)
	if key := x.forgottenKey(); !key.IsZero() {
		v.forgotten.Store(&key)
	}
	v.unsettled = x.bucket(unsettledBucket).Stats().KeyN
	return v, nil
}

// read runs f in a transaction that sees one state of the vault.
func (v *vault) read(f func(index) error) error {
	return v.store.db.View(func(tx *bolt.Tx) error { return v.in(tx, nil, f) })
}

// in runs f on the vault's bucket, unless the vault has been forgotten meanwhile.
func (v *vault) in(tx *bolt.Tx, t *touched, f func(index) error) error {
	b := tx.Bucket(v.id.Bytes())
	if b == nil {
		return fmt.Errorf("vault %s: %w", v.id, ErrUnknownVault)
	}
	return f(index{b: b, touched: t})
}

// write runs f in a transaction that is on the disk when write returns nil, unless f
// returns an error or there is no room for what it adds. It may run more than once.
func (v *vault) write(f func(index) error) error { return v.change(nil, f) }

// change is write with a check before, which refuses the change and writes nothing.
// What the two see is not on the disk yet and may be undone: nothing is signed or told
// before change has returned nil.
func (v *vault) change(check, apply func(index) error) error { return v.changeThen(check, apply, nil) }

// changeThen is change with what is to be done as soon as it is on the disk, before
// anything else is changed.
func (v *vault) changeThen(check, apply func(index) error, then func()) error {
	v.changing.RLock()
	defer v.changing.RUnlock()
	return v.submit(check, apply, then)
}

// submit is changeThen for a caller that holds v.changing.
func (v *vault) submit(check, apply func(index) error, then func()) error {
	var t touched
	var this int64 // others of the same flush are still to do what belongs to them
	refund := func() {}
	var c change
	c = change{
		last: then != nil,
		apply: func(tx *bolt.Tx) error {
			v.begun++
			this, t = v.begun, touched{}
			refund() // of a run that was undone
			refund = func() {}
			return v.in(tx, &t, func(x index) error {
				if err := apply(x); err != nil {
					return err
				}
				taken, err := v.dirs.account.take(t.payer, t.grown)
				if err != nil {
					return err
				}
				refund, c.last = taken, c.last || t.large
				return v.dirs.account.save(x)
			})
		},
		written: func() {
			v.held.note(t)
			v.removeFiles(t.void)
			if then != nil {
				then()
			}
			v.written.Store(this)
		},
	}
	if check != nil {
		c.check = func(tx *bolt.Tx) error { return v.in(tx, nil, check) }
	}
	err := v.store.group.do(v.store, &c)
	if err != nil {
		refund()
	}
	if errors.Is(err, ErrGone) {
		v.held.doubt() // it is written, if to a file that nobody finds
	}
	return err
}

// seen is taken before the vault is read, and given to unchanged in the check of a
// change: if nothing was tried since, what was read then holds still.
func (v *vault) seen() int64 { return v.written.Load() }

func (v *vault) unchanged(seen int64) bool { return v.begun == seen }
