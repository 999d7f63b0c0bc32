package p2p

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"slices"
	"sync"

	ds "github.com/ipfs/go-datastore"
	"github.com/ipfs/go-datastore/query"

	"holdfast/internal/ident"
)

// What a node keeps of others' records, in memory. A record takes at least the same part
// of the bytes that it takes of the number.
const (
	maxStored      = 1 << 16
	maxStoredBytes = 64 << 20
)

var errShelfFull = errors.New("no room for more records of this operator")

// shelf is the DHT's store: a map with a limit that operators and subnets share.
//
// While there is room, every operator may use it. When there is none, the one with
// the most goes without: of the new record, if it is its own, and some others, taken at
// random, the largest, and of equals the one farthest from this node's place in the DHT,
// which other nodes keep as well. So a large hint, which strangers can make an operator
// publish by a vault with a large charter, takes the place of no small records.
type shelf struct {
	limit, least int
	place        [sha256.Size]byte
	owner        func(key ds.Key) payer // to whom a record counts

	mu     sync.Mutex
	used   int
	m      *ds.MapDatastore
	of     map[ds.Key]payer
	shares map[payer]*share
	totals map[payer]*int // of whole operators and whole subnets
}

// payer is an operator in a subnet. Operators can be invented, and one operator can have many subnets.
type payer struct {
	operator ident.PublicKey
	source   string // "" for none, as of this node's own records
}

// wholes returns the keys of the operator's total and of the subnet's.
func (p payer) wholes() (operator, source payer) {
	if p.source == "" {
		return p, p
	}
	return payer{operator: p.operator}, payer{source: p.source}
}

// share is what one payer takes, with the cost of each record.
type share struct {
	used                 int
	costs                map[ds.Key]int
	ofOperator, ofSource *int
}

// compare orders shares by what their operator or subnet takes, and those of one subnet by their operators.
func (a *share) compare(b *share) int {
	return cmp.Or(max(*a.ofOperator, *a.ofSource)-max(*b.ofOperator, *b.ofSource), *a.ofOperator-*b.ofOperator, a.used-b.used)
}

// count adds to what a payer takes. The lock is held.
func (s *shelf) count(p payer, cost int) {
	operator, source := p.wholes()
	one := s.shares[p]
	for _, whole := range slices.Compact([]payer{operator, source}) {
		if s.totals[whole] == nil {
			s.totals[whole] = new(int)
		}
		if *s.totals[whole] += cost; *s.totals[whole] == 0 {
			delete(s.totals, whole)
		}
	}
	one.ofOperator, one.ofSource = s.totals[operator], s.totals[source]
	one.used += cost
	s.used += cost
}

// sampled is how many records are compared before one of them goes.
const sampled = 16

var _ ds.Batching = (*shelf)(nil)

func newShelf(limit, limitBytes int, place [sha256.Size]byte, owner func(ds.Key) payer) *shelf {
	return &shelf{
		limit: limitBytes, least: limitBytes / limit, place: place, owner: owner,
		m: ds.NewMapDatastore(), of: make(map[ds.Key]payer), shares: make(map[payer]*share), totals: make(map[payer]*int),
	}
}

// Put takes a record, and may let go of others, or of this one: errShelfFull.
func (s *shelf) Put(ctx context.Context, key ds.Key, value []byte) error {
	owner, cost := s.owner(key), max(len(key.String())+len(value), s.least)
	if cost > s.limit {
		return errShelfFull
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.drop(ctx, key); err != nil {
		return err
	}
	if err := s.m.Put(ctx, key, value); err != nil {
		return err
	}
	if s.shares[owner] == nil {
		s.shares[owner] = &share{costs: make(map[ds.Key]int)}
	}
	s.of[key] = owner
	s.shares[owner].costs[key] = cost
	s.count(owner, cost)
	for s.used > s.limit {
		if err := s.drop(ctx, s.spare(s.largest(owner), key)); err != nil {
			return err
		}
	}
	if _, kept := s.of[key]; !kept {
		return errShelfFull
	}
	return nil
}

// largest returns the share that takes most; the one of owner, among equals.
func (s *shelf) largest(owner payer) *share {
	most := s.shares[owner]
	for _, one := range s.shares {
		if most == nil || one.compare(most) > 0 {
			most = one
		}
	}
	return most
}

// spare is the record of a share that can go; the new one is among those compared.
func (s *shelf) spare(of *share, newest ds.Key) ds.Key {
	out, most, far := newest, of.costs[newest], s.distance(newest) // at no cost if it is in another share
	seen := 0
	for k, cost := range of.costs { // in an order that no operator knows
		if d := s.distance(k); cost > most || cost == most && bytes.Compare(d[:], far[:]) > 0 {
			out, most, far = k, cost, d
		}
		if seen++; seen == sampled {
			break
		}
	}
	return out
}

// distance is how far a key is from this node in the DHT: the exclusive or of both hashes.
func (s *shelf) distance(key ds.Key) [sha256.Size]byte {
	if key.IsDescendantOf(ds.NewKey(providerSpace)) {
		key = key.Parent() // without the peer that provides it
	}
	d := sha256.Sum256(dhtKey(key))
	for i := range d {
		d[i] ^= s.place[i]
	}
	return d
}

// drop forgets a record, if there is one. The lock is held.
func (s *shelf) drop(ctx context.Context, key ds.Key) error {
	owner, ok := s.of[key]
	if !ok {
		return nil
	}
	one := s.shares[owner]
	s.count(owner, -one.costs[key])
	delete(one.costs, key)
	delete(s.of, key)
	if len(one.costs) == 0 {
		delete(s.shares, owner)
	}
	return s.m.Delete(ctx, key)
}

// fill is the part of the shelf that is in use, from 0 to 1.
func (s *shelf) fill() float64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return float64(s.used) / float64(s.limit)
}

// Delete is of ds.Datastore.
func (s *shelf) Delete(ctx context.Context, key ds.Key) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.drop(ctx, key)
}

// Get is of ds.Datastore.
func (s *shelf) Get(ctx context.Context, key ds.Key) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.m.Get(ctx, key)
}

// Has is of ds.Datastore.
func (s *shelf) Has(ctx context.Context, key ds.Key) (bool, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.m.Has(ctx, key)
}

// GetSize is of ds.Datastore.
func (s *shelf) GetSize(ctx context.Context, key ds.Key) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.m.GetSize(ctx, key)
}

// Query returns a copy of what matches now.
func (s *shelf) Query(ctx context.Context, q query.Query) (query.Results, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.m.Query(ctx, q)
}

// Batch is of ds.Batching. The announcements of many nodes come in one batch: that one of
// them finds no room is no failure of the others.
func (s *shelf) Batch(context.Context) (ds.Batch, error) { return ds.NewBasicBatch(lenient{s}), nil }

// Sync is of ds.Datastore.
func (s *shelf) Sync(context.Context, ds.Key) error { return nil }

// Close is of ds.Datastore.
func (s *shelf) Close() error { return nil }

type lenient struct{ *shelf }

// Put is shelf's, without its refusal.
func (l lenient) Put(ctx context.Context, key ds.Key, value []byte) error {
	if err := l.shelf.Put(ctx, key, value); !errors.Is(err, errShelfFull) {
		return err
	}
	return nil
}
