package catalog

import (
	"context"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/history"
)

// ObjectHoldTerm is how long an exposed object is held. A plain hold stops only routine expiry.
const ObjectHoldTerm = 100 * 365 * 24 * time.Hour

// ExposedObjects returns the entries with objects that routine expiry could take. Earlier releases gave all objects
// of one name the same source, so members count them as versions of each other. Each snapshot is opened only once
// for this. A device that cannot read finds none.
func (cat *Catalog) ExposedObjects(ctx context.Context) (exposed []history.Link, err error) {
	if cat.Charter().Expiry == (ledger.Expiry{}) || len(cat.Profile.Identities) == 0 {
		return nil, nil
	}
	kept := cat.History.Kept()
	for _, lane := range cat.DeviceLanes() {
		some, err := cat.exposedIn(ctx, lane, kept)
		if err != nil {
			return nil, err
		}
		exposed = append(exposed, some...)
	}
	return exposed, nil
}

// exposedIn leaves what is deleted or closed for later calls, since it may come back or open.
func (cat *Catalog) exposedIn(ctx context.Context, lane ident.PublicKey, kept map[ident.CID]ledger.Kept) (exposed []history.Link, err error) {
	known, farAhead := cat.Index.Unexposed(lane), ledger.Millis(cat.Options.Now().Add(ObjectHoldTerm/2))
	var unknown []history.Link
	var safe []int64
	for _, l := range cat.History.Lanes[lane] {
		switch {
		case known.Contains(l.Entry.Height), kept[l.CID].Until > farAhead:
		case !l.IsSnapshot() || history.IsObjectSource(l.Entry.Source):
			safe = append(safe, l.Entry.Height)
		case !cat.Releases.IsForgotten(l.CID):
			unknown = append(unknown, l)
		}
	}
	if len(unknown) == 0 {
		return nil, nil
	}
	cat.FetchBodies(ctx, unknown)
	for _, l := range unknown {
		snap, err := cat.Open(ctx, l)
		if err != nil {
			return nil, err
		}
		if snap.Info.Object.Defined() {
			exposed = append(exposed, l)
		} else if snap.Open {
			safe = append(safe, l.Entry.Height)
		}
	}
	if err := cat.Index.SetUnexposed(lane, known.Union(ledger.NewSpans(safe...))); err != nil {
		cat.Options.Log.Debug("these snapshots will be opened again", "error", err)
	}
	return exposed, nil
}
