package upkeep

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"holdfast/erasure"
	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/internal/system/memory"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/node/audit"
	"holdfast/node/members"
	"holdfast/node/volume"
	"holdfast/p2p/salvage"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
)

// This file holds the rule of how a node makes its own damaged shards whole again.
//
// SPEC: A member repairs its own copy by fetching only the bad groups from k others.
// These may be damaged too, so shards that are all damaged in different places heal each other. What cannot be
// mended so is repaired like any lost shard.

const (
	mendEvery = 10 * time.Minute // between two tries of a shard
	mendTries = 18
	maxMends  = 1 << 12 // shards that wait; of a disk that dies the network makes the others again

	// Hundreds of vaults may be worked on at once. A row counts as half of this at most, so that
	// no slow one holds up all others.
	mendMemory = 256 << 20
)

func mendRoom() int64 { return memory.Pick[int64](8<<20, 16<<20, mendMemory) }

// Mender mends the shards of each vault one after another.
type Mender struct {
	MenderConfig
	loop     *bg.Loop
	networks *members.Scheduler
	memory   *semaphore.Weighted // of rows

	mu    sync.Mutex
	waits map[store.Key]mending
}

// MenderConfig holds the dependencies of a Mender.
type MenderConfig struct {
	Volume *volume.Volume
	Node   ident.PublicKey
	Shelf  ownShelf
	Holder func(chain ledger.Chain, node ident.PublicKey) shardrpc.Holder // another node's shelf
	Log    *slog.Logger
}

// mending is how far a shard is that waits.
type mending struct {
	left int       // tries
	last time.Time // the one before
}

// NewMender returns a Mender that is idle until Run is called.
func NewMender(config MenderConfig) *Mender {
	m := &Mender{MenderConfig: config}
	m.waits, m.memory = map[store.Key]mending{}, semaphore.NewWeighted(mendRoom())
	m.networks = members.NewScheduler(m.Volume, m.Log)
	m.loop = bg.NewLoop("repair damaged shards", mendEvery, m.runOnce, bg.Log(m.Log))
	return m
}

// Run mends damaged shards until ctx ends.
func (m *Mender) Run(ctx context.Context) error { return m.networks.Within(m.loop.Run)(ctx) }

// Add takes a shard whose copy was found to be damaged. Nil mends nothing.
func (m *Mender) Add(key store.Key) {
	if m == nil {
		return
	}
	m.mu.Lock()
	if _, waits := m.waits[key]; !waits && len(m.waits) < maxMends {
		m.waits[key] = mending{left: mendTries}
	}
	m.mu.Unlock()
	m.loop.Trigger()
}

func (m *Mender) runOnce(ctx context.Context) error {
	return volume.IgnorePaused(m.networks.Each(ctx, slices.Collect(maps.Keys(m.due())), m.mendVault))
}

// due returns the shards whose next try is due, by vault.
func (m *Mender) due() map[ident.CID][]store.Key {
	m.mu.Lock()
	defer m.mu.Unlock()
	keys := map[ident.CID][]store.Key{}
	for key, w := range m.waits {
		if time.Since(w.last) >= mendEvery { // another one that was found has begun this run
			keys[key.Vault] = append(keys[key.Vault], key)
		}
	}
	return keys
}

func (m *Mender) mendVault(ctx context.Context, vault ident.CID) error {
	for _, key := range m.due()[vault] {
		err := m.mend(ctx, key)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		m.mu.Lock()
		m.waits[key] = mending{m.waits[key].left - 1, time.Now()}
		if err == nil || errors.Is(err, store.ErrNotFound) || m.waits[key].left <= 0 {
			delete(m.waits, key)
		}
		m.mu.Unlock()
		if err == nil {
			m.Log.Info("repaired a damaged shard", "vault", key.Vault.String(), "segment", key.Segment.String(), "row", key.Index)
		} else {
			m.Log.Debug("cannot repair a damaged shard now", "segment", key.Segment.String(), "row", key.Index, "error", err)
		}
	}
	return nil
}

// mend rebuilds one shard and puts it on the shelf. ErrNotFound says that it is not for this
// node to mend: it is no member, or is to hold the shard no more.
func (m *Mender) mend(ctx context.Context, key store.Key) error {
	var seg *salvage.Segment
	var own shardrpc.Holder
	var descriptor []byte
	err := m.Volume.Use(ctx, func(p *volume.Stores) error {
		in, err := p.Member.Introduced(key.Vault, key.Segment)
		if err != nil || in.State != ledger.SegmentCertified {
			return errors.Join(store.ErrNotFound, err) // no member: stewards repair it
		}
		descriptor = in.Descriptor
		d, err := erasure.ParseDescriptor(descriptor)
		if err != nil {
			return err
		}
		seg = &salvage.Segment{CID: key.Segment, Descriptor: d, Holders: make([]shardrpc.Holder, d.N)}
		own, err = m.reach(ctx, p, key, seg)
		return err
	})
	if err != nil {
		return err
	}
	weight := min(seg.Descriptor.RowSize(), mendRoom()/2)
	if err := m.memory.Acquire(ctx, weight); err != nil {
		return err
	}
	defer m.memory.Release(weight)
	row := make([]byte, seg.Descriptor.RowSize())
	if err := seg.Row(ctx, key.Index, row); err != nil {
		return err
	}
	if err := own.Put(ctx, shardrpc.Nonce{}, key.Index, descriptor, row); err != nil {
		return err
	}
	return m.Volume.Use(ctx, func(p *volume.Stores) error {
		return p.Board.Found(key.Vault, m.Node, custody.Shard{Segment: key.Segment, Index: key.Index})
	})
}

// reach finds who holds the rows of a segment, by this member's ledger, and returns this
// node's own shelf.
func (m *Mender) reach(ctx context.Context, p *volume.Stores, key store.Key, seg *salvage.Segment) (own shardrpc.Holder, err error) {
	chain, err := p.Member.Chain(key.Vault)
	if err != nil {
		return nil, err
	}
	held, err := p.Member.Custody(key.Vault)
	if err != nil {
		return nil, err
	}
	found, known := held.Find(key.Segment)
	_, member := chain.Current().MemberByNode(m.Node)
	if !member || !known || !audit.Holds(held, m.Node, custody.Shard{Segment: key.Segment, Index: key.Index}) {
		return nil, store.ErrNotFound
	}
	s, err := m.Shelf.OpenLocal(ctx, key.Vault, shardrpc.Shown(chain.Charters()))
	if err != nil {
		return nil, err
	}
	own = shardrpc.Local(s)
	for row, h := range found.Held {
		if h == custody.Nowhere || row >= len(seg.Holders) {
			continue
		}
		if node := held.Holders()[h].Node; node != m.Node {
			seg.Holders[row] = m.Holder(chain, node)
		}
	}
	seg.Holders[key.Index] = own
	return own, nil
}
