package release

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/book"
	"holdfast/node/members"
	"holdfast/node/volume"
	"holdfast/p2p/rpc"
	"holdfast/store"
)

// movedAway stands in the trash where a release does, for shards that another node holds: it
// is no release's name.
func movedAway() ident.CID { return ident.NewCID(ident.DagCBOR, [ident.HashSize]byte{}) }

// IsMoved reports whether a shard is in the trash because another node holds it, not by a release.
func IsMoved(d store.Discarded) bool { return d.Release == movedAway() }

// empty goes through what is in the trash because it has moved: it comes back if members do
// not say so any more, or if its new holder has lost it; it is erased when the trash time of
// the strictest charter has passed, all is as it was, no receipt of this node can count for it any
// more, and the new holder has proved it again.
func (m *MovedSweeper) empty(ctx context.Context) {
	now := m.Now()
	m.mu.Lock()
	early := now.Before(m.review)
	if !early {
		m.review = now.Add(lookVaultMax)
	}
	m.mu.Unlock()
	if early {
		return
	}
	bins, err := m.bins(ctx, ident.CID{})
	m.mu.Lock()
	for vault := range bins {
		m.of(vault).trashDue = true
	}
	m.mu.Unlock()
	m.logStay(errors.Join(err, m.networks.Each(ctx, slices.Collect(maps.Keys(bins)), m.visit)))
}

// emptyVault lists a vault's trash anew, since its turn may come late, and does what is due.
func (m *MovedSweeper) emptyVault(ctx context.Context, vault ident.CID) {
	now := m.Now()
	bins, err := m.bins(ctx, vault)
	if m.logStay(err); len(bins[vault]) == 0 {
		return
	}
	trash, err := m.emptyOne(ctx, vault, bins[vault])
	m.logStay(err)
	m.mu.Lock()
	defer m.mu.Unlock()
	if next := now.Add(lookAgainIn(trash)); next.Before(m.review) {
		m.review = next
	}
}

func (m *MovedSweeper) logStay(err error) {
	if err != nil {
		m.Log.Debug("moved shards stay in the trash for now", "reason", err)
	}
}

// bins lists what is in the trash because it has moved, by vault; the zero CID means all.
func (m *MovedSweeper) bins(ctx context.Context, vault ident.CID) (map[ident.CID][]store.Discarded, error) {
	bins := map[ident.CID][]store.Discarded{}
	err := m.Volume.Use(ctx, func(p *volume.Stores) error {
		for d, err := range p.Shelf.Discards(ctx, vault) {
			if errors.Is(err, store.ErrPaused) {
				break // a volume is away: what is in its trash stays there
			}
			if err != nil {
				return err
			}
			if IsMoved(d) {
				bins[d.Vault] = append(bins[d.Vault], d)
			}
		}
		return nil
	})
	return bins, err
}

// emptyOne does what is due with one vault's, and returns how long its trash is kept.
func (m *MovedSweeper) emptyOne(ctx context.Context, vault ident.CID, bin []store.Discarded) (trash time.Duration, err error) {
	chain, err := m.Charters.Newest(ctx, vault)
	if err != nil {
		return lookVaultMax, err
	}
	// However short the trash time, a receipt signed just before must be too old to count.
	trash = max(ledger.Strictest(chain.Since(chain.ID())...).Trash, min(m.After, 2*ledger.OldestLater))
	// The turn may end: no part must always come last.
	parts := slices.Collect(slices.Chunk(bin, ledger.MaxNames))
	rand.Shuffle(len(parts), func(i, j int) { parts[i], parts[j] = parts[j], parts[i] })
	for _, some := range parts {
		err = errors.Join(err, m.emptySome(ctx, chain, some, trash))
	}
	return trash, err
}

func (m *MovedSweeper) emptySome(ctx context.Context, chain ledger.Chain, bin []store.Discarded, trash time.Duration) error {
	charter, keys := chain.Current(), make([]store.Key, len(bin))
	for i, d := range bin {
		keys[i] = d.Key
	}
	answers, err := AskPlaced(ctx, m.Members, charter, keys)
	if err != nil || len(answers) < charter.Quorum() {
		return errors.Join(members.ErrSilent, err)
	}
	to, due := map[store.Key]ident.PublicKey{}, map[ident.PublicKey][]store.Discarded{}
	for node, gone := range m.moved(ctx, chain, answers, keys) {
		for _, k := range gone {
			to[k] = node
		}
	}
	agree := map[store.Key]int{}
	for i, d := range bin {
		node, still := to[d.Key]
		for _, a := range answers {
			if a.Shards[i].Node == node {
				agree[d.Key]++
			}
		}
		switch {
		case !still:
			err = errors.Join(err, m.recall(ctx, d, "members no longer confirm that another node holds it"))
		case m.Now().Sub(ledger.Time(d.Time)) >= trash:
			due[node] = append(due[node], d)
		}
	}
	for node, list := range due {
		list, failed := m.outdated(ctx, chain, node, list, agree)
		err = errors.Join(err, failed, m.eraseProved(ctx, m.Prover(chain, node), list))
	}
	return err
}

// eraseProved erases what its new holder proves once more, as far as the deletion budget
// goes, and calls back what it has lost.
func (m *MovedSweeper) eraseProved(ctx context.Context, at Prover, list []store.Discarded) error {
	for some := range slices.Chunk(list, proofsAtOnce) {
		held, err := m.toProve(ctx, some)
		if err != nil {
			return err
		}
		// A holder that does not answer proves nothing: the copy in the trash may be the only one.
		held, failed := proved(ctx, at, held)
		if errors.Is(failed, rpc.ErrBusy) || ctx.Err() != nil {
			return errors.Join(failed, ctx.Err())
		}
		for _, d := range some {
			if !slices.ContainsFunc(held, func(h book.HeldShard) bool { return h.Key == d.Key }) {
				err = errors.Join(err, m.recall(ctx, d, "its new holder does not prove it"))
			} else {
				err = errors.Join(err, m.erase(ctx, d))
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// toProve returns what is known of shards in the trash. One that the book has forgotten
// cannot be proved, and comes back.
func (m *MovedSweeper) toProve(ctx context.Context, list []store.Discarded) (held []book.HeldShard, err error) {
	err = m.Volume.Use(ctx, func(p *volume.Stores) error {
		for _, d := range list {
			if h, known := p.Book.Moved(d.Key); known {
				held = append(held, h)
			}
		}
		return nil
	})
	return held, err
}

func (m *MovedSweeper) recall(ctx context.Context, d store.Discarded, why string) error {
	err := m.Volume.Use(ctx, func(p *volume.Stores) error {
		if err := p.Book.Recall(d, func() error { return p.Shelf.Recall(ctx, d.Key) }); err != nil {
			return err
		}
		return p.Book.ForgetMoved(d.Key)
	})
	if err == nil {
		m.Log.Info("restored a shard from the trash", "shard", d.Key.String(), "vault", d.Vault.String(), "reason", why)
	}
	return err
}

var errBudget = errors.New("today's deletion budget is used up")

// erase counts the bytes as erased before it erases them.
func (m *MovedSweeper) erase(ctx context.Context, d store.Discarded) error {
	m.erasing.Lock()
	defer m.erasing.Unlock()
	return m.Volume.Use(ctx, func(p *volume.Stores) error {
		u, err := p.Shelf.Usage(ctx)
		if err != nil {
			return err
		}
		// As with releases: a small budget makes it slow, and does not stop it.
		if book.Affordable([]store.Discarded{d}, p.Book.Erased(m.Now()), book.DeletionBudget(m.Budget, u)) == 0 {
			return errBudget
		}
		err = p.Book.AddErased(m.Now(), d.Bytes)
		if err != nil {
			return fmt.Errorf("count erased bytes: %w", err)
		}
		if _, err := p.Book.Erase(d.Key, func() error { return p.Shelf.Erase(ctx, d.Key) }); err != nil && !errors.Is(err, store.ErrNotFound) {
			return err
		}
		return errors.Join(p.Book.ForgetMoved(d.Key), p.Book.FlushIfFull())
	})
}
