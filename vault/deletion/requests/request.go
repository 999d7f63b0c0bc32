package requests

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/catalog"
	"holdfast/vault/local"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
)

// ErrNeedsOwner says that only the owner may ask: in a vault without guardians nobody
// else is asked before something goes early.
var ErrNeedsOwner = errors.New("without guardians only the owner can request a deletion")

// ErrHeld says that a snapshot cannot be deleted before its strict hold ends.
var ErrHeld = errors.New("has a strict hold")

// Asked is one request that was made now.
type Asked struct {
	Request ident.CID
	Kind    ledger.RequestKind
	Targets int
	Kept    int // members that have it
}

// Request asks for snapshots to be forgotten. What the charter's automatic expiry lets
// go is asked for by itself, because it waits for nobody. Owner is the zero key if the
// words were not given: then the device asks.
func (desk *Desk) Request(ctx context.Context, leave []catalog.Snapshot, reason string, owner ident.PrivateKey) ([]Asked, error) {
	var ids, objects []ident.CID
	for _, snap := range leave {
		if snap.Info.Object.Defined() { // it may share its source with unrelated ones, and have no hold yet
			objects = append(objects, snap.Link.CID)
		} else {
			ids = append(ids, snap.Link.CID)
		}
	}
	if err := desk.checkUnheld(slices.Concat(ids, objects)); err != nil {
		return nil, err
	}
	expired, rest, err := desk.ByExpiry(ctx, ids, desk.Options.Now())
	if err != nil {
		return nil, err
	}
	rest = append(rest, objects...)
	var out []Asked
	for i, part := range append(expired, rest) {
		kind := ledger.RequestExpiry
		if i == len(expired) {
			kind = ledger.RequestRelease
		}
		asked, err := desk.askInParts(ctx, kind, part, reason, owner)
		if out = append(out, asked...); err != nil {
			return out, err
		}
	}
	return out, nil
}

// RequestRelease is Request without automatic expiry, whose age limit no order of a store's owner ends. A member that
// has joined or was remade counts that age from its own first sight.
func (desk *Desk) RequestRelease(ctx context.Context, leave []catalog.Snapshot, reason string, owner ident.PrivateKey) ([]Asked, error) {
	ids := make([]ident.CID, len(leave))
	for i, snap := range leave {
		ids[i] = snap.Link.CID
	}
	if err := desk.checkUnheld(ids); err != nil {
		return nil, err
	}
	return desk.askInParts(ctx, ledger.RequestRelease, ids, reason, owner)
}

// askInParts makes as many requests as some targets need.
func (desk *Desk) askInParts(ctx context.Context, kind ledger.RequestKind, all []ident.CID, reason string, owner ident.PrivateKey) (out []Asked, _ error) {
	for targets := range slices.Chunk(all, ledger.MaxTargets) {
		one, err := desk.ask(ctx, kind, targets, reason, owner)
		if err != nil {
			return out, fmt.Errorf("request a deletion: %w", err)
		}
		out = append(out, one)
	}
	return out, nil
}

// ask makes one request and gives it to all members.
func (desk *Desk) ask(ctx context.Context, kind ledger.RequestKind, targets []ident.CID, reason string, owner ident.PrivateKey) (Asked, error) {
	key := desk.Profile.Device
	if !owner.IsZero() {
		key = owner
	}
	r := ledger.Request{
		Vault: desk.Vault(), Charter: desk.Charter().CID(), Kind: kind, Targets: slices.SortedFunc(slices.Values(targets), ident.CID.Compare),
		Reason: reason, By: key.Public(), Clock: ledger.Millis(desk.Options.Now()),
	}
	c := desk.Council()
	if err := ledger.CheckAsker(c, r, desk.Options.Now()); err != nil {
		if len(desk.Charter().Guardians) == 0 && kind == ledger.RequestRelease && desk.Rights() == ledger.Full {
			return Asked{}, fmt.Errorf("%w: %w", ErrNeedsOwner, err)
		}
		return Asked{}, fmt.Errorf("%w: %w", replica.ErrNoRight, err)
	}
	if _, err := rand.Read(r.Nonce[:]); err != nil {
		return Asked{}, err
	}
	signed, err := ledger.SignRequest(key, r)
	if err != nil {
		return Asked{}, err
	}
	if kind != ledger.RequestExpiry || !owner.IsZero() { // a job's expiry is news only if it is suspect
		local.NoteRecorded(desk.Home.VaultDir(desk.Profile.Name), signed.CID())
	}
	kept, err := c.Tell(ctx, func(ctx context.Context, m poll.Seat) error {
		return m.Request(ctx, desk.Vault(), signed, ident.Signed{})
	})
	return Asked{signed.CID(), kind, len(targets), kept}, err
}

// TermsOf returns the strictest terms since some entries were certified.
func (desk *Desk) TermsOf(links ...history.Link) ledger.Terms {
	charters := []ledger.Charter{desk.Charter()}
	for _, l := range links {
		charters = append(charters, desk.Chain().Since(l.Entry.Charter)...)
	}
	return ledger.Strictest(charters...)
}

// EraOf returns the era in which an entry was made.
func (desk *Desk) EraOf(l history.Link) ledger.Era {
	return desk.Chain().EraOf(l.Entry.Lane, l.Entry.Height)
}

// checkUnheld refuses snapshots that no request can take now.
func (desk *Desk) checkUnheld(leave []ident.CID) error {
	kept := desk.History.Kept()
	for _, id := range leave {
		if until := kept[id].Against(ledger.RequestRelease); desk.Options.Now().Before(until) {
			return fmt.Errorf("snapshot %.8s %w until %s", id.Hex(), ErrHeld, typed.FormatTime(until))
		}
	}
	return nil
}
