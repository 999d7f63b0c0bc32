package catalog

import (
	"context"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/replica/history"
)

// ObjectHoldTerm is how long an exposed object is held. A plain hold stops only automatic expiry.
const ObjectHoldTerm = 100 * 365 * 24 * time.Hour

// ExposedObjects returns the entries of some lanes with objects that automatic expiry could take. Such entries give
// all objects of one name the same source, so members count them as versions of each other. Each snapshot is opened
// only once for this. A device that cannot read finds none.
func (cat *Catalog) ExposedObjects(ctx context.Context, lanes []ident.PublicKey) (exposed []history.Link, err error) {
	if cat.Charter().Expiry == (ledger.Expiry{}) || len(cat.Profile.Identities) == 0 {
		return nil, nil
	}
	kept, farAhead := cat.History.Kept(), ledger.Millis(cat.Options.Now().Add(ObjectHoldTerm/2))
	for _, lane := range lanes {
		objects, err := cat.namedObjects(ctx, lane)
		if err != nil {
			return nil, err
		}
		for _, l := range cat.History.Lanes[lane] {
			if objects.Contains(l.Entry.Height) && kept[l.CID].Until < farAhead && !cat.Releases.IsForgotten(l.CID) {
				exposed = append(exposed, l)
			}
		}
	}
	return exposed, nil
}

// namedObjects returns the heights of the objects that have the source of their name. It leaves what is deleted or
// closed for later calls, since that may come back or open.
func (cat *Catalog) namedObjects(ctx context.Context, lane ident.PublicKey) (ledger.Spans, error) {
	known := cat.Index.Sorted(lane)
	var unknown []history.Link
	var objects, others []int64
	for _, l := range cat.History.Lanes[lane] {
		switch {
		case known.Others.Contains(l.Entry.Height), known.NamedObjects.Contains(l.Entry.Height):
		case !l.MayBeBackup():
			others = append(others, l.Entry.Height)
		case !cat.Releases.IsForgotten(l.CID):
			unknown = append(unknown, l)
		}
	}
	if len(unknown) == 0 {
		return known.NamedObjects, nil
	}
	cat.FetchBodies(ctx, unknown)
	for _, l := range unknown {
		snap, err := cat.Open(ctx, l)
		if err != nil {
			return nil, err
		}
		if snap.Info.Object.Defined() {
			objects = append(objects, l.Entry.Height)
		} else if snap.Open {
			others = append(others, l.Entry.Height)
		}
	}
	known.NamedObjects, known.Others = known.NamedObjects.Union(ledger.NewSpans(objects...)), known.Others.Union(ledger.NewSpans(others...))
	if err := cat.Index.SetSorted(lane, known); err != nil {
		cat.Options.Log.Debug("these snapshots will be opened again", "error", err)
	}
	return known.NamedObjects, nil
}
