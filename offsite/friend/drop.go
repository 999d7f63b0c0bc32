package friend

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"maps"
	"slices"
	"time"

	"holdfast/offsite"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
)

// This file holds the rule of what a friend drops after a theft.
//
// SPEC: `--drop-after TIME` deletes only what arrived between that time and the next new line, and only if an earlier backup stays.

// ErrNothingStays says that a drop would take all backups that the space had at its time.
var ErrNothingStays = errors.New("no backup had arrived by then")

// Drop is what would go.
type Drop struct {
	After, Until time.Time
	KeyEnded     bool      // Until is when a new line ended the key that wrote all of it
	Days         []DropDay // in order

	Stays   int       // snapshots that had arrived by After
	Newest  time.Time // the arrival of the last of them
	Missing int       // objects that they lack, or that were found damaged

	rotten map[string]bool // names whose later versions stay
}

// DropDay is what has arrived on one day, in this machine's time zone.
type DropDay struct {
	Date    string `json:"date"`    // the day
	Objects int    `json:"objects"` // that have arrived
	Bytes   int64  `json:"bytes"`   // their size
	Entries int    `json:"entries"` // objects that claim to be backups or other changes of a vault
}

func (d Drop) takes(v remote.Version) bool {
	return v.Uploaded.After(d.After) && !v.Uploaded.After(d.Until) && !d.rotten[v.Name]
}

// findRotten returns the names that were sent again in the drop's period, and whose earlier versions have all rotted.
//
// A version stays if all earlier versions of its name have rotted, since it may be their repair.
func (d Drop) findRotten(ctx context.Context, all view) (map[string]bool, error) {
	earlier, rotten := map[string][]remote.Version{}, map[string]bool{}
	for v, err := range all.Store.List(ctx, "") {
		if err != nil {
			return nil, err
		}
		if !v.Uploaded.After(d.After) {
			earlier[v.Name] = append(earlier[v.Name], v)
		}
	}
	isIntact := func(v remote.Version) bool {
		sum, err := sumOf(ctx, all, v)
		return err == nil && sum == cmp.Or(v.ETag, sum) // a rebuilt database has no sums
	}
	for v, err := range all.Store.List(ctx, "") {
		if err != nil {
			return nil, err
		}
		if before := earlier[v.Name]; len(before) > 0 && d.takes(v) {
			rotten[v.Name] = !slices.ContainsFunc(before, isIntact)
			delete(earlier, v.Name)
		}
	}
	return rotten, nil
}

// PlanDrop changes nothing. With ErrNothingStays, the plan has its days all the same.
func (h Home) PlanDrop(ctx context.Context, s Space, after time.Time) (Drop, error) {
	d := Drop{After: after, Until: h.now().Round(0)}
	if i := slices.IndexFunc(s.KeyEnds, after.Before); i >= 0 {
		d.Until, d.KeyEnded = s.KeyEnds[i], true
	}
	store, err := h.storeOf(s)
	if err != nil {
		return d, err
	}
	if d.rotten, err = d.findRotten(ctx, view{Store: store}); err != nil {
		return d, err
	}
	if d.Days, err = tallyDays(view{store, d.takes}.List(ctx, "")); err != nil || len(d.Days) == 0 {
		return d, err
	}
	earlier := view{store, func(v remote.Version) bool { return !v.Uploaded.After(after) && isNoParity(v) }}
	reports, err := offsite.Check(ctx, earlier, offsite.CheckOptions{Depth: offsite.Samples, Now: h.now()})
	if err != nil && !errors.Is(err, offsite.ErrNoCopy) {
		return d, err
	}
	for _, r := range reports {
		d.Stays, d.Missing, d.Newest = d.Stays+r.Snapshots, d.Missing+r.Missing+r.Damaged, later(d.Newest, r.Newest)
	}
	if d.Stays == 0 {
		return d, ErrNothingStays
	}
	return d, nil
}

func tallyDays(versions iter.Seq2[remote.Version, error]) ([]DropDay, error) {
	days := map[string]DropDay{}
	for v, err := range versions {
		if err != nil {
			return nil, err
		}
		date := v.Uploaded.Local().Format(time.DateOnly)
		sum := days[date]
		sum.Date, sum.Objects, sum.Bytes = date, sum.Objects+1, sum.Bytes+v.Size
		if _, o, _ := layout.Parse(v.Name); o.Kind == layout.Entry && !o.Spare {
			sum.Entries++
		}
		days[date] = sum
	}
	return slices.SortedFunc(maps.Values(days), func(a, b DropDay) int { return cmp.Compare(a.Date, b.Date) }), nil
}

// Drop deletes what a plan has shown, whatever its locks. What has arrived since stays.
func (h Home) Drop(ctx context.Context, s Space, d Drop) error {
	store, err := h.storeOf(s)
	if err != nil {
		return err
	}
	if err := store.Drop(ctx, d.takes); err != nil {
		return err
	}
	return h.ChangeSpace(s.ID, func(stored *Space) error {
		stored.Wants = 0
		stored.Refused, stored.Check = time.Time{}, Check{Damaged: stored.Check.Damaged}
		return nil
	})
}
