package volume

import (
	"context"
	"errors"
	"sync"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/internal/system/diskfault"
	"holdfast/ledger/custody"
	"holdfast/node/audit"
	"holdfast/store"
	"holdfast/store/disk"
)

// This file holds the rule of what a node does when one of its own copies is bad or
// gone: it says so itself, in its inventory and, as a member, in its audit report, before
// anybody asks.

// maxLosses is how many shards may wait; the others are found by the book's own round.
const maxLosses = 1 << 16

// lossQueue collects what the shelf reports, and enters it.
type lossQueue struct {
	volume *Volume
	node   ident.PublicKey
	loop   *bg.Loop

	mu   sync.Mutex
	keys map[store.Key]bool
	gone bool // one of them was lost
}

// RunLosses calls RecordLosses whenever the shelf reports a bad or missing copy, until ctx ends.
func (v *Volume) RunLosses(ctx context.Context) error { return v.losses.loop.Run(ctx) }

// report takes a shelf's event. It may be called while the shelf is at work.
func (s *lossQueue) report(e disk.Event) {
	onBadSector := e.Kind == disk.Unreadable && diskfault.Of(e.Err) == diskfault.Failing
	isDamaged := e.Kind == disk.Corrupt || onBadSector
	if isDamaged && s.volume.OnDamaged != nil {
		s.volume.OnDamaged(e.Key)
	}
	if e.Kind != disk.Corrupt && e.Kind != disk.Lost {
		return
	}
	s.mu.Lock()
	if s.keys == nil {
		s.keys = map[store.Key]bool{}
	}
	if len(s.keys) < maxLosses {
		s.keys[e.Key] = true
	}
	s.gone = s.gone || e.Kind == disk.Lost
	s.mu.Unlock()
	s.loop.Trigger()
}

// RecordLosses enters the copies that were reported bad or missing into book and board.
func (v *Volume) RecordLosses(ctx context.Context) error {
	s := v.losses
	s.mu.Lock()
	keys, gone := s.keys, s.gone
	s.keys, s.gone = nil, false
	s.mu.Unlock()
	if gone {
		notify(v.OnLost)
	}
	err := v.Use(ctx, func(p *Stores) error {
		vaults := map[ident.CID][]custody.Shard{}
		for key := range keys {
			if _, err := p.forgetIfMissing(ctx, key); err != nil {
				return err
			}
			if _, there, err := p.Book.Get(key); err != nil {
				return err
			} else if !there {
				vaults[key.Vault] = append(vaults[key.Vault], custody.Shard{Segment: key.Segment, Index: key.Index})
			}
		}
		var errs []error
		for vault, shards := range vaults {
			errs = append(errs, s.enter(p, vault, shards))
		}
		return errors.Join(errs...)
	})
	return IgnorePaused(err)
}

// enter tells the board of a member which of its own shards it lacks.
func (s *lossQueue) enter(p *Stores, vault ident.CID, shards []custody.Shard) error {
	m, err := p.Member.Custody(vault)
	if err != nil {
		return nil // no member: the others ask for the inventory
	}
	own := shards[:0]
	for _, shard := range shards {
		if audit.Holds(m, s.node, shard) {
			own = append(own, shard)
		}
	}
	if err = p.Board.Lost(vault, s.node, own...); errors.Is(err, store.ErrFull) {
		s.volume.Log.Warn("cannot record lost shards yet", "vault", vault.String(), "error", err)
		return nil // its own inventory finds them again, and other vaults are still to be compared
	}
	return err
}
