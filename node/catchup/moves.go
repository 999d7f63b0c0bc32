package catchup

import (
	"context"
	"errors"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/ledger/member"
	"holdfast/node/findings"
	"holdfast/node/volume"
	"holdfast/p2p/ledgerrpc"
)

// Bounds of one run with one member. What is left comes with the next, which does not
// begin sooner for it: what a member tells need have no end.
const (
	movesPages    = 16
	movesPatience = 6 // runs until what cannot be taken in is passed over
)

// moves takes what a member knows of where shards have moved since it was last asked. How
// far that was is kept with what was taken, so that both are lost together.
func (t *vaultPull) moves(ctx context.Context, charter ledger.Charter, m ledger.Member) error {
	_, err := t.pullMoves(ctx, charter, m)
	return err
}

// pullMoves is moves, and reports whether the member has no more to tell.
func (t *vaultPull) pullMoves(ctx context.Context, charter ledger.Charter, m ledger.Member) (all bool, err error) {
	teller := tellerOf(charter, m)
	from, err := t.pulled(ctx, teller)
	for range movesPages {
		if err != nil {
			return false, err
		}
		page, err := t.movesPage(ctx, m, from)
		if err != nil || len(page.list) == 0 {
			return err == nil, err
		}
		kept, err := t.takeMoves(ctx, m, page.list)
		if err != nil {
			return false, err
		}
		t.told[toldAt{teller, from}] = toldPage{page.next, kept}
		if err := t.setPulled(ctx, teller, page.next); err != nil {
			return false, err
		}
		from = page.next
	}
	return false, nil
}

func (t *vaultPull) pulled(ctx context.Context, teller ident.PublicKey) (at ledger.MovesCursor, err error) {
	err = t.Volume.Use(ctx, func(p *volume.Stores) error {
		at, err = p.Member.Pulled(t.vault, teller)
		return err
	})
	return at, err
}

func (t *vaultPull) setPulled(ctx context.Context, teller ident.PublicKey, at ledger.MovesCursor) error {
	return t.Volume.Use(ctx, func(p *volume.Stores) error { return p.Member.SetPulled(t.vault, teller, at) })
}

type movesPage struct {
	list []ledgerrpc.Placement
	next ledger.MovesCursor
}

func (t *vaultPull) movesPage(ctx context.Context, m ledger.Member, from ledger.MovesCursor) (movesPage, error) {
	return ask(ctx, func(ctx context.Context) (p movesPage, err error) {
		p.list, p.next, err = t.At(m.Node).Moves(ctx, t.vault, from)
		return p, err
	})
}

func placementOf(pl ledgerrpc.Placement) ledger.Placement {
	return ledger.Placement{V: 1, Receipt: pl.Receipt, Cert: pl.Certificate}
}

// early reports whether a placement's segment or charter is not here yet.
func early(err error) bool {
	return errors.Is(err, ledger.ErrCharter) || errors.Is(err, member.ErrNotYet)
}

// takeMoves takes a page in, and returns the receipts that may count later. What is not valid is passed over. What may become so, because
// its segment or charter is not here yet, ends the run, and is asked for again in the next
// ones: but not for ever, because the member may have what nobody else has.
func (t *vaultPull) takeMoves(ctx context.Context, m ledger.Member, list []ledgerrpc.Placement) (kept []ident.CID, err error) {
	at := pullCursor{t.vault, m.Operator}
	for _, pl := range list {
		err := t.Volume.Use(ctx, func(p *volume.Stores) error {
			if err := p.Member.AdoptPlacement(t.vault, placementOf(pl), at.operator, t.Takeover.Allowed(p, t.vault)); err != nil {
				return err
			}
			return findings.RecordReceipt(p, t.vault, pl)
		})
		if err == nil {
			continue
		}
		if errors.Is(err, member.ErrKept) {
			kept = append(kept, pl.Receipt.CID())
			if err := t.readDisputed(ctx, m, pl); err != nil {
				return nil, err
			}
		}
		early := early(err)
		if early && (t.lags || t.wait(at)) || !early && !worthless(err) {
			return nil, err
		}
		if early {
			kept = append(kept, pl.Receipt.CID())
		}
		t.Log.Debug("updated placement rejected", "vault", t.vault.String(), "receipt", pl.Receipt.CID().String(), "reason", err)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.waits, at)
	return kept, nil
}

// readDisputed has this node read the shards that another member counts with a new holder, from
// their holders in its own ledger. Its audits may never draw the few groups that such a holder has
// dropped, and the other member no longer audits the shard there.
//
// SPEC: So do members that refuse a placement which another member counts.
func (t *vaultPull) readDisputed(ctx context.Context, m ledger.Member, pl ledgerrpc.Placement) error {
	var shards []ledger.ShardName
	err := t.Volume.Use(ctx, func(p *volume.Stores) (err error) {
		shards, err = findings.HeldByOthers(p, t.vault, pl)
		return err
	})
	if err != nil || len(shards) == 0 {
		return err
	}
	_, err = t.Unread.Unread(ctx, m.Node, t.vault, shards[:min(len(shards), ledgerrpc.MaxUnread)])
	return err
}

// worthless reports whether an error is about what was sent, and not about this node.
func worthless(err error) bool {
	return slices.ContainsFunc([]error{
		ledger.ErrInvalid, ledger.ErrMismatch, ledger.ErrVersion, ledger.ErrTooLarge, ledger.ErrExpired, ledger.ErrHolder,
		ledger.ErrReceipt, ident.ErrSignature, wire.ErrMalformed,
	}, func(known error) bool { return errors.Is(err, known) })
}

// wait reports whether a member's page is asked for again before it is passed over.
func (t *vaultPull) wait(at pullCursor) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.waits[at]++
	return t.waits[at] < movesPatience
}
