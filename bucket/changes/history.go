package changes

import (
	"context"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/tablestore"
)

// Coverage says how much of the changes that were asked for is known.
type Coverage struct {
	From     time.Time // if not zero, single changes are known only from then on
	Complete bool      // no later change can be missing
	Unnamed  int64     // changes in the span that were passed over, because they name no author
}

// event is what one transaction has done to one Subject.
type event struct {
	subject bucket.Subject
	Stamp
	rows []tablestore.Difference
}

// isVain reports whether the event is a deletion that has found nothing.
func (e event) isVain() bool { return len(e.rows) == 0 }

// trace gives each event of a Place to a function, in the order of the transactions. It sets Each, and adds to Only.
func (src Source) trace(ctx context.Context, p Place, t tablestore.Tracing, each func(event) error) (*tablestore.Snapshot, error) {
	existed := false
	t.Only.Prefixes = append(t.Only.Prefixes, p.rows()...)
	t.Each = func(step tablestore.Step) error {
		existed = true
		for _, e := range p.events(step) {
			if err := each(e); err != nil {
				return err
			}
		}
		return nil
	}
	end, err := tablestore.Trace(ctx, src.Ledger, src.Dir, t)
	if err != nil || existed {
		return end, err
	}
	if err := anyHas(ctx, p.Bucket, end); err != nil {
		_ = end.Close() // it removes a cache
		return nil, err
	}
	return end, nil
}

// anyHas returns bucket.ErrNoBucket if it is certain that none of the tables has a bucket.
func anyHas(ctx context.Context, name string, tables ...*tablestore.Snapshot) error {
	for _, t := range tables {
		if _, found, err := tablestore.Paged(ctx, t).Get(bucket.SettingsKey(name)); found || err != nil || !t.Complete {
			return err
		}
	}
	return bucket.ErrNoBucket
}

func (p Place) events(step tablestore.Step) (all []event) {
	index := map[bucket.Subject]int{}
	for _, d := range step.Rows {
		s, ok := p.subjectOf(d)
		if !ok {
			continue
		}
		if _, seen := index[s]; !seen {
			index[s] = len(all)
			all = append(all, event{subject: s, Stamp: Stamp{step.Time, step.Author}})
		}
		e := &all[index[s]]
		e.rows = append(e.rows, d)
	}
	for _, key := range step.Absent {
		s, _ := bucket.SubjectOf(key)
		if _, changed := index[s]; !changed && bucket.IsVainDeletion(key) {
			all = append(all, event{subject: s, Stamp: Stamp{step.Time, step.Author}})
		}
	}
	return all
}

// History gives each chosen change to a function, oldest first. The error may be bucket.ErrNoBucket, or one of tablestore.Trace.
func (src Source) History(ctx context.Context, p Place, c Choice, each func(Change) error) (known Coverage, err error) {
	t := tablestore.Tracing{Since: c.Since, Until: c.Until, Late: func(from time.Time) error { known.From = from; return nil }}
	end, err := src.trace(ctx, p, t, func(e event) error {
		if e.isVain() {
			return nil
		}
		if c.misses(e.Stamp) {
			known.Unnamed++
		}
		if !c.has(e.Stamp) {
			return nil
		}
		change, err := Describe(e.subject, e.rows...)
		if err != nil {
			return err
		}
		change.Stamp = e.Stamp
		return each(change)
	})
	if err != nil {
		return known, err
	}
	known.Complete = end.Complete
	return known, end.Close()
}
