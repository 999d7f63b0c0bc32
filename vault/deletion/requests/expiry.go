package requests

import (
	"context"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// Expiry says when automatic expiry takes a snapshot. The members decide; the client only chooses how to ask.
type Expiry struct {
	Link history.Link
	Due  time.Time // the earliest time
	// Enough says that the charters allow automatic expiry and that enough newer snapshots stay.
	Enough bool
}

// Now reports whether a request would pass at a time.
func (e Expiry) Now(now time.Time) bool { return e.Enough && !now.Before(e.Due) }

// Expiries judges snapshots that are no longer wanted as the members would. Each that cannot expire yet
// counts as a newer snapshot for those before it.
func (desk *Desk) Expiries(ctx context.Context, leave []ident.CID, now time.Time) (all []Expiry, err error) {
	leaving, kept := map[ident.CID]bool{}, desk.History.Kept()
	for _, id := range leave {
		leaving[id] = true
	}
	for _, links := range desk.History.Lanes {
		first := slices.IndexFunc(links, func(l history.Link) bool { return leaving[l.CID] })
		if first < 0 {
			continue
		}
		newer := map[series]*staying{}
		for _, l := range slices.Backward(links[first:]) {
			if !leaving[l.CID] && (l.Entry.Kind != ledger.KindSnapshot || desk.Releases.IsForgotten(l.CID)) {
				continue
			}
			of := series{l.Entry.Source, desk.EraOf(l)}
			if newer[of] == nil {
				newer[of] = new(staying)
			}
			if leaving[l.CID] {
				e, err := desk.expiry(ctx, l, kept[l.CID], newer[of])
				if err != nil {
					return nil, err
				}
				if all = append(all, e); e.Now(now) || desk.Releases.IsForgotten(l.CID) {
					continue
				}
			}
			*newer[of] = append(*newer[of], l)
		}
	}
	slices.Reverse(all)
	return all, nil
}

// series names the snapshots of a lane that count for each other.
type series struct {
	source [16]byte
	era    ledger.Era
}

// staying lists snapshots of a series, newest first. It may have checkpoints: only a body tells them apart.
type staying []history.Link

// expiry judges the snapshot before some that stay. It takes the checkpoints that it meets out of the list.
func (desk *Desk) expiry(ctx context.Context, l history.Link, kept ledger.Kept, newer *staying) (Expiry, error) {
	terms := desk.TermsOf(l)
	if terms.Expiry == (ledger.Expiry{}) {
		return Expiry{Link: l}, nil
	}
	if err := desk.ProveTime(ctx, &l); err != nil {
		return Expiry{}, err
	}
	t := ledger.Target{Certified: true, Since: l.Time, Kept: kept}
	for i := len(*newer) - 1; i >= 0 && t.Newer < terms.Expiry.Needs(); i-- {
		next := &(*newer)[i]
		partial, err := segments.IsPartial(ctx, desk.Replica, *next)
		if err == nil && !partial && t.Newer == 0 {
			err = desk.ProveTime(ctx, next)
			t.Superseded = next.Time
		}
		switch {
		case err != nil:
			return Expiry{}, err
		case partial:
			*newer = slices.Delete(*newer, i, i+1)
		default:
			t.Newer++
		}
	}
	due, enough := t.Due(ledger.RequestExpiry, terms)
	return Expiry{l, due, enough}, nil
}

// ByExpiry parts what is no longer wanted into what the charters' automatic expiry lets go
// without guardians, and the rest. Members judge a request by the strictest charter since
// the first of its targets: so what expires is a request for each charter.
func (desk *Desk) ByExpiry(ctx context.Context, leave []ident.CID, now time.Time) (expired [][]ident.CID, rest []ident.CID, err error) {
	if desk.Charter().Expiry == (ledger.Expiry{}) {
		return nil, leave, nil
	}
	all, err := desk.Expiries(ctx, leave, now)
	under := map[ident.CID][]ident.CID{}
	for _, e := range all {
		if e.Now(now) {
			under[e.Link.Entry.Charter] = append(under[e.Link.Entry.Charter], e.Link.CID)
		} else {
			rest = append(rest, e.Link.CID)
		}
	}
	for _, ch := range desk.Chain().Since(desk.Chain().ID()) {
		if ids := under[ch.CID()]; len(ids) > 0 {
			expired = append(expired, ids)
		}
	}
	return expired, rest, err
}
