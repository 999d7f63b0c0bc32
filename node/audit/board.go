package audit

import (
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"sync"
	"time"

	"go.etcd.io/bbolt"

	"holdfast/internal/ident"
	"holdfast/internal/system/mapped"
	"holdfast/internal/wire"
	"holdfast/ledger"
)

// Board is what a node's audits have found: who decides on repair, on placement, on
// what a person is shown, reads it. It is kept in a file and may be lost: then all of it
// is found again, within days. It is safe for concurrent use.
type Board struct {
	db    *mapped.DB
	rules Rules
	Room  Room // set before it is used

	mu      sync.Mutex
	nodes   map[ident.PublicKey]*reach
	holders map[place]*record
	vaults  map[ident.CID][]ident.PublicKey // the keys of holders, by vault
	changed map[place]bool                  // not in the file yet; the zero vault stands for the node itself
}

// Rules are what a board judges by.
type Rules struct {
	Every       time.Duration // between two questions to a holder
	RepairAfter time.Duration // how long a holder may not serve before it is gone
	Vetting     Vetting
	Now         func() time.Time
}

// place is a holder in a vault.
type place struct {
	vault ident.CID
	node  ident.PublicKey
}

var (
	bucketNodes   = []byte("nodes")   // node -> reach
	bucketHolders = []byte("holders") // vault, node -> record
	bucketDoubts  = []byte("doubts")  // vault, node, shard -> doubt
	bucketMissing = []byte("missing") // vault, node, shard -> absence
	bucketShown   = []byte("shown")   // vault, node, shard -> 1; proved by a holder since it has failed as a whole
	bucketGroups  = []byte("groups")  // vault, node, shard -> the groups that failed; see groups.go

	findingBuckets = [][]byte{bucketDoubts, bucketMissing}
)

// OpenBoard opens the board at path. A damaged one, and no other, is put aside for an empty one.
func OpenBoard(path string, rules Rules) (*Board, error) {
	return mapped.OpenOrReplace(path, "board", func() (*Board, error) { return tryBoard(path, rules) })
}

func tryBoard(path string, rules Rules) (*Board, error) {
	db, err := mapped.OpenWhole(path, bbolt.Options{Timeout: 5 * time.Second, FreelistType: bbolt.FreelistMapType})
	if err != nil {
		return nil, fmt.Errorf("open audit database: %w", err)
	}
	b := newBoard(db, rules)
	if err := db.Update(b.load); err != nil {
		return nil, errors.Join(fmt.Errorf("open audit database: %w", err), db.Close())
	}
	return b, nil
}

func newBoard(db *mapped.DB, rules Rules) *Board {
	return &Board{
		db: db, rules: rules, nodes: map[ident.PublicKey]*reach{}, holders: map[place]*record{},
		vaults: map[ident.CID][]ident.PublicKey{}, changed: map[place]bool{},
	}
}

func (b *Board) load(tx *bbolt.Tx) error {
	for _, name := range [][]byte{bucketNodes, bucketHolders, bucketDoubts, bucketMissing, bucketShown, bucketGroups} {
		if _, err := tx.CreateBucketIfNotExists(name); err != nil {
			return err
		}
	}
	err := tx.Bucket(bucketNodes).ForEach(func(k, v []byte) error {
		node, err := ident.PublicKeyFromBytes(k)
		if err != nil {
			return err
		}
		b.nodes[node] = new(reach)
		return wire.Decode(v, b.nodes[node])
	})
	if err != nil {
		return err
	}
	err = tx.Bucket(bucketHolders).ForEach(func(k, v []byte) error {
		at, err := parsePlace(k)
		if err != nil {
			return err
		}
		return wire.Decode(v, b.add(at, record{}))
	})
	if err != nil {
		return err
	}
	return b.recount(tx)
}

// recount counts what is missing, and what those who failed have shown: rows are written
// at once, and records behind them.
func (b *Board) recount(tx *bbolt.Tx) error {
	for _, v := range b.holders {
		v.Missing, v.Whole.Shown = 0, 0
	}
	err := tx.Bucket(bucketShown).ForEach(func(k, v []byte) error {
		e, err := parseEntry(k, v)
		if err == nil && b.holders[e.at] != nil {
			b.holders[e.at].Whole.Shown++
		}
		return err
	})
	if err != nil {
		return err
	}
	return tx.Bucket(bucketMissing).ForEach(func(k, v []byte) error {
		e, err := parseEntry(k, v)
		if err != nil {
			return err
		}
		if b.holders[e.at] == nil {
			b.add(e.at, newRecord())
		}
		if a, ok := parseAbsence(e.value); ok && !a.promised() {
			b.holders[e.at].Missing++
		}
		return nil
	})
}

// Broken returns why the file is not used any more, nil while it is: see mapped.DB.
func (b *Board) Broken() error { return b.db.Failed() }

// Close writes what was not written, and closes the file.
func (b *Board) Close() error { return errors.Join(b.Flush(), b.db.Close()) }

// Flush writes what has changed. What is lost without it is found again.
func (b *Board) Flush() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.changed) == 0 {
		return nil
	}
	err := b.db.Update(func(tx *bbolt.Tx) error {
		for _, at := range b.withinRoom(tx) {
			if err := b.write(tx, at); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("write audit database: %w", err)
	}
	clear(b.changed)
	return nil
}

func (b *Board) write(tx *bbolt.Tx, at place) error {
	bucket, key, value := bucketHolders, at.key(), any(b.holders[at])
	if !at.vault.Defined() {
		bucket, key, value = bucketNodes, at.node.Bytes(), b.nodes[at.node]
	}
	p, err := wire.Encode(value)
	if err != nil {
		return err
	}
	return tx.Bucket(bucket).Put(key, p)
}

// reach returns a node's, for a caller that holds the lock and may change it.
func (b *Board) reach(node, operator ident.PublicKey) *reach {
	r := b.nodes[node]
	if r == nil {
		fresh := newReach(operator, b.rules.Now())
		r = &fresh
		b.nodes[node] = r
	}
	if !operator.IsZero() {
		r.Operator = operator
	}
	b.changed[place{node: node}] = true
	return r
}

// record returns a holder's, for a caller that holds the lock and may change it.
func (b *Board) record(at place) *record {
	v := b.holders[at]
	if v == nil {
		v = b.add(at, newRecord())
	}
	b.changed[at] = true
	return v
}

// add enters a holder that is not known yet. The caller holds the lock.
func (b *Board) add(at place, v record) *record {
	b.holders[at], b.vaults[at.vault] = &v, append(b.vaults[at.vault], at.node)
	return &v
}

// holdersOf goes through the holders of one vault, without a look at any other. The caller holds the lock.
func (b *Board) holdersOf(vault ident.CID) iter.Seq2[place, *record] {
	return func(yield func(place, *record) bool) {
		for _, node := range b.vaults[vault] {
			if at := (place{vault, node}); !yield(at, b.holders[at]) {
				return
			}
		}
	}
}

// Nodes returns the holders of all vaults.
func (b *Board) Nodes() []ident.PublicKey {
	b.mu.Lock()
	defer b.mu.Unlock()
	holders := map[ident.PublicKey]bool{}
	for at := range b.holders {
		holders[at.node] = true
	}
	return slices.Collect(maps.Keys(holders))
}

// Seen says that a node was met by other ways than audits, and reports whether it was
// suspect: then it should be asked again soon. That alone makes it no better: who
// greets and answers no audit becomes gone.
func (b *Board) Seen(node ident.PublicKey, t time.Time) (suspect bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	r := b.nodes[node]
	return r != nil && r.Last == Silent && ledger.Millis(t) >= r.Asked
}

// Announced takes in what a node says of itself: that it will be away until a time, that
// it drains, or nothing of the kind. It is believed for a week at most, and counted from
// the first such word: who is away for longer is asked for like others.
func (b *Board) Announced(node ident.PublicKey, state ledger.HolderState, until time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := b.rules.Now()
	old := b.nodes[node]
	if old == nil {
		return // no holder, as far as this node has asked
	}
	away, left := int64(0), int64(0)
	if state == ledger.HolderAway {
		left = ledger.Millis(now)
		if old.Left > 0 && old.Left < left {
			left = old.Left
		}
		away = min(millis(until), left+MaxAway.Milliseconds())
	}
	draining := state == ledger.HolderDraining
	if old.Away == away && old.Left == left && old.Draining == draining {
		return
	}
	r := b.reach(node, ident.PublicKey{})
	if (r.Left > 0) != (left > 0) || r.Draining != draining {
		r.Since = ledger.Millis(now)
	}
	r.Away, r.Left, r.Draining = away, left, draining
}

// Absences returns until when holders have announced that they are away. Some of the times may have passed.
func (b *Board) Absences() map[ident.PublicKey]time.Time {
	b.mu.Lock()
	defer b.mu.Unlock()
	all := map[ident.PublicKey]time.Time{}
	for node, r := range b.nodes {
		if r.Away > 0 {
			all[node] = moment(r.Away)
		}
	}
	return all
}

// MaxAway is how long a holder may be away in advance.
const MaxAway = 7 * 24 * time.Hour

// Transfer says how a transfer of a shard to or from a node went.
func (b *Board) Transfer(node ident.PublicKey, good bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	r := b.reach(node, ident.PublicKey{})
	r.Moved = towards(r.Moved, good, transferStep)
}

// key is the place as it stands in the file.
func (at place) key() []byte { return append(at.vault.Bytes(), at.node[:]...) }

const placeSize = ident.CIDSize + len(ident.PublicKey{})

var errBoard = errors.New("the audit database is damaged")

func parsePlace(k []byte) (at place, err error) {
	if len(k) < placeSize {
		return at, errBoard
	}
	at.vault, err = ident.CIDFromBytes(k[:ident.CIDSize])
	at.node = ident.PublicKey(k[ident.CIDSize:placeSize])
	return at, err
}
