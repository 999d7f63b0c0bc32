package requests

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/catalog"
	"holdfast/vault/history"
	"holdfast/vault/poll"
	"holdfast/vault/replica"
	"holdfast/vault/segments"
)

// ErrNeedsOwner says that only the owner may ask: in a vault without guardians nobody
// else is asked before something goes early.
var ErrNeedsOwner = errors.New("without guardians only the owner can request a release")

// Asked is one request that was made now.
type Asked struct {
	Request ident.CID
	Kind    ledger.RequestKind
	Targets int
	Kept    int // members that have it
}

// Request asks for snapshots to be forgotten. What the charter's routine expiry lets
// go is asked for by itself, because it waits for nobody. Owner is the zero key if the
// words were not given: then the device asks.
func (desk *Desk) Request(ctx context.Context, leave []catalog.Snapshot, reason string, owner ident.PrivateKey) ([]Asked, error) {
	var ids []ident.CID
	for _, snap := range leave {
		ids = append(ids, snap.Link.CID)
	}
	expired, rest, err := desk.ByExpiry(ctx, ids, desk.Options.Now())
	if err != nil {
		return nil, err
	}
	var out []Asked
	for i, part := range append(expired, rest) {
		kind := ledger.RequestExpiry
		if i == len(expired) {
			kind = ledger.RequestRelease
		}
		for targets := range slices.Chunk(part, ledger.MaxTargets) {
			one, err := desk.ask(ctx, kind, targets, reason, owner)
			if err != nil {
				return out, fmt.Errorf("ask for a release: %w", err)
			}
			out = append(out, one)
		}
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
	kept, err := c.Tell(ctx, func(ctx context.Context, m poll.Seat) error {
		return m.Request(ctx, desk.Vault(), signed, ident.Signed{})
	})
	return Asked{signed.CID(), kind, len(targets), kept}, err
}

// ByExpiry parts what is no longer wanted into what the charters' routine expiry lets go
// without guardians, and the rest. Members judge a request by the strictest charter since
// the first of its targets: so what expires is a request for each charter. The members
// decide; here it is only chosen how to ask.
//
// SPEC: "older than 90 days, and at least 7 newer complete snapshots of the same lane
// and source"
func (desk *Desk) ByExpiry(ctx context.Context, leave []ident.CID, now time.Time) (expired [][]ident.CID, rest []ident.CID, err error) {
	if desk.Charter().Expiry == (ledger.Expiry{}) {
		return nil, leave, nil
	}
	leaving := map[ident.CID]bool{}
	for _, id := range leave {
		leaving[id] = true
	}
	under := map[ident.CID][]ident.CID{}
	for _, links := range desk.History.Lanes {
		for i, l := range links {
			if !leaving[l.CID] {
				continue
			}
			expires, err := desk.expires(ctx, links[i:], leaving, now)
			if err != nil {
				return nil, nil, err
			}
			if expires {
				under[l.Entry.Charter] = append(under[l.Entry.Charter], l.CID)
			} else {
				rest = append(rest, l.CID)
			}
		}
	}
	for _, ch := range desk.Chain().Since(desk.Chain().ID()) {
		if ids := under[ch.CID()]; len(ids) > 0 {
			expired = append(expired, ids)
		}
	}
	return expired, rest, nil
}

// expires reports whether routine expiry lets the first of a lane's links go.
func (desk *Desk) expires(ctx context.Context, links []history.Link, leaving map[ident.CID]bool, now time.Time) (bool, error) {
	terms := desk.TermsOf(links[0])
	if terms.Expiry == (ledger.Expiry{}) {
		return false, nil
	}
	enough, err := desk.newerComplete(ctx, links, leaving, terms.Expiry.Newer)
	if err == nil {
		err = desk.ProveTime(ctx, &links[0])
	}
	old := max(terms.Retention, time.Duration(terms.Expiry.After)*time.Second)
	return enough && !now.Before(links[0].Time.Add(old)), err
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

// newerComplete reports whether there are so many complete snapshots behind the first
// of a lane's links, of the same source and era, that stay. The last ones of a former era
// stay even if they are to leave, since they never expire.
func (desk *Desk) newerComplete(ctx context.Context, links []history.Link, leaving map[ident.CID]bool, want int64) (bool, error) {
	era := desk.EraOf(links[0])
	if era != desk.Chain().Era() {
		leaving = nil
	}
	for _, l := range links[1:] {
		if want <= 0 || desk.EraOf(l) != era {
			break
		}
		if l.Entry.Kind != ledger.KindSnapshot || l.Entry.Source != links[0].Entry.Source || leaving[l.CID] || desk.Releases.IsForgotten(l.CID) {
			continue
		}
		partial, err := segments.IsPartial(ctx, desk.Replica, l)
		if err != nil {
			return false, err
		}
		if !partial {
			want--
		}
	}
	return want <= 0, nil
}
