package catalog

import (
	"context"
	"errors"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/snapshot"
	"holdfast/vault/replica/history"
)

// mostRetags bounds how often one device adds or removes a tag of one snapshot.
const mostRetags = 10_000

var (
	errNoRetag    = errors.New("it holds no change of tags")
	errManyRetags = errors.New("its device has changed one snapshot's tags too often")
)

// TagRecord is an entry that changes tags.
type TagRecord struct {
	Link    history.Link
	Device  string
	Changes []snapshot.Retag // shared: not to be modified
	Closed  error            // why it cannot be read

	at time.Time // the latest time of its lane's records up to it
}

// TagRecords returns the records in the order in which they apply.
//
// SPEC: A released record counts for as long as it can be read.
func (cat *Catalog) TagRecords(ctx context.Context) ([]TagRecord, error) {
	var all []TagRecord
	for _, lane := range cat.DeviceLanes() {
		some, err := cat.tagRecordsIn(ctx, lane)
		if err != nil {
			return nil, err
		}
		all = append(all, some...)
	}
	slices.SortStableFunc(all, func(a, b TagRecord) int { return a.at.Compare(b.at) })
	return all, nil
}

func (cat *Catalog) tagRecordsIn(ctx context.Context, lane ident.PublicKey) (out []TagRecord, err error) {
	var links []history.Link
	for _, l := range cat.History.Lanes[lane] {
		if l.IsTagRecord() {
			links = append(links, l)
		}
	}
	if !cat.History.Revoked[lane] { // of a thief's, only some are read
		cat.FetchBodies(ctx, links)
	}
	var at time.Time
	kept, counts := 0, map[tagged]int{}
	for _, l := range links {
		r := TagRecord{Link: l, Device: cat.History.DeviceName(lane), Closed: ErrBulk}
		if !cat.tooBulky(lane, kept) {
			size := 0
			r.Changes, size, r.Closed = cat.openRecord(ctx, &r.Link)
			kept += size
		}
		if r.Closed != nil && endsList(ctx, r.Closed) {
			return nil, r.Closed
		}
		for _, c := range r.Changes {
			key := tagged{c.Of, c.Lane}
			if counts[key] += max(1, len(c.Add)+len(c.Remove)); counts[key] > mostRetags {
				r.Changes, r.Closed = nil, errManyRetags
			}
		}
		if r.Link.Time.After(at) {
			at = r.Link.Time
		}
		if r.at = at; r.Closed == nil || !cat.Releases.IsForgotten(l.CID) {
			out = append(out, r)
		}
	}
	return out, nil
}

// openedRecord is what the catalog remembers of a record: every list needs all of them.
type openedRecord struct {
	changes []snapshot.Retag
	bulk    int
}

// openRecord returns a record's changes and its bulk, and fills in its time.
func (cat *Catalog) openRecord(ctx context.Context, l *history.Link) ([]snapshot.Retag, int, error) {
	if err := cat.ProveTime(ctx, l); err != nil {
		return nil, 0, err
	}
	cached, _ := cat.records.Load(l.CID)
	r, known := cached.(openedRecord)
	if !known {
		info, err := cat.openSnapshot(ctx, *l, nil)
		if err == nil && len(info.Retag) == 0 {
			err = errNoRetag
		}
		if err != nil {
			return nil, snapshot.MaxSnapshot, err
		}
		r = openedRecord{info.Retag, Snapshot{Info: info}.bulk()}
		cat.records.Store(l.CID, r)
	}
	return r.changes, r.bulk, nil
}
