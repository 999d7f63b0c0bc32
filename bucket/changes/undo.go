package changes

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
)

// ErrForgotten says that the vault no longer has every change since the beginning of a span.
var ErrForgotten = errors.New("the vault does not have all changes since that time")

// Repairs is the work of a rewind that keeps later changes. It must be closed.
type Repairs struct {
	Past *tablestore.Snapshot // has the content of the rows
	// All yields the settings, and then the objects by key. It can be used again. Nothing follows an error.
	All             iter.Seq2[Repair, error]
	Chosen, Unnamed int64 // changes; see Coverage
	Reach           Reach
	log             editLog
	parts           [][]byte // the prefixes of the parts of the versions that may return
}

// Close removes the temporary files.
func (r *Repairs) Close() {
	if r.log.Sorted != nil {
		r.log.Close()
	}
	_ = r.Past.Close() // it removes a cache
}

// Undo returns the repairs that undo the chosen changes. The error may be ErrForgotten, ErrTwoKeys, or one of History.
func (src Source) Undo(ctx context.Context, p Place, c Choice) (_ *Repairs, err error) {
	r := &Repairs{}
	if r.log, err = newEditLog(src.Dir); err != nil {
		return nil, err
	}
	parts := bucket.PartsPrefix(p.Bucket)
	t := tablestore.Tracing{Since: c.Since, Until: c.Until, ToEnd: true, Lasting: parts}
	t.Only = table.Selection{Deferred: parts, Named: func(table.View) ([][]byte, error) { return r.parts, nil }}
	t.Late = func(from time.Time) error {
		return fmt.Errorf("%w, only those from %s on", ErrForgotten, from.UTC().Format(time.RFC3339))
	}
	authors := newSurvey(p, c)
	if len(c.Keys) > 0 {
		t.Written = authors.written
	}
	if r.Past, err = src.trace(ctx, p, t, func(e event) error { authors.add(e); return r.note(e, c) }); err != nil {
		r.log.Close()
		return nil, err
	}
	if r.Reach, err = authors.result(); err != nil {
		r.Close()
		return nil, err
	}
	r.All = func(yield func(Repair, error) bool) {
		for s, err := range r.log.series(c) {
			var repair Repair
			if err == nil {
				err = r.Past.View(ctx, func(v table.View) (err error) { repair, err = s.repair(v); return err })
			}
			if idle := err == nil && len(repair.Rows) == 0 && repair.Conflict == ""; !idle && !yield(repair, err) || err != nil {
				return
			}
		}
	}
	return r, nil
}

func (r *Repairs) note(e event, c Choice) error {
	chosen := c.has(e.Stamp)
	if e.isVain() {
		if chosen || r.Chosen == 0 {
			return nil
		}
		// SPEC: A deletion that finds nothing counts as another change, unless it is a chosen one.
		return r.log.add(edit{subject: e.subject, Stamp: e.Stamp})
	}
	if chosen {
		r.Chosen++
	} else if c.misses(e.Stamp) {
		r.Unnamed++
	}
	if r.Chosen == 0 {
		return nil
	}
	current := e.subject.RowKey()
	tidies := e.Author.ID == table.ByLifecycle && !slices.ContainsFunc(e.rows, func(d tablestore.Difference) bool { return bytes.Equal(d.Key(), current) })
	for _, d := range e.rows {
		one := edit{subject: e.subject, Stamp: e.Stamp, key: d.Key(), after: fingerprintOf(d.Key(), d.Now), tidies: tidies}
		if chosen || tidies {
			one.before = d.Then
		}
		if parts := bucket.PartsOf(one.before); parts != nil {
			r.parts = append(r.parts, parts)
		}
		if err := r.log.add(one); err != nil {
			return err
		}
	}
	return nil
}

// series yields one for each Subject that has a chosen change. Nothing follows an error.
func (l editLog) series(c Choice) iter.Seq2[series, error] {
	return func(yield func(series, error) bool) {
		var s series
		for e, err := range l.all() {
			if err != nil {
				yield(s, err)
				return
			}
			if e.subject != s.subject {
				if s.before != nil && !yield(s, nil) {
					return
				}
				s = series{subject: e.subject}
			}
			s.add(e, c.has(e.Stamp))
		}
		if s.before != nil {
			yield(s, nil)
		}
	}
}

// repair reads the table after the last edit.
func (s series) repair(v table.View) (r Repair, err error) {
	r = Repair{Subject: s.subject, Stamp: s.last}
	if s.broken {
		r.Conflict, r.Stamp = ChangedAgain, *s.other
		return r, nil
	} else if s.other != nil {
		r.Conflict, r.Stamp = ChangedBetween, *s.other
	}
	if r.seen, err = s.subject.Rows(v); err != nil {
		return r, err
	}
	if err := r.limitSettings(v, s.before); err != nil {
		return r, err
	}
	r.aimAt(s.before)
	err = r.addParts(func(o *bucket.Object) ([]table.Row, error) { return o.PartsIn(v) })
	return r, err
}

// limitSettings keeps in the wanted rows what later objects may depend on.
//
// SPEC: It never removes a bucket or its object lock, and versioning is suspended in place of being removed.
func (r *Repair) limitSettings(v table.View, wanted map[string]table.Row) error {
	key := string(bucket.SettingsKey(r.Bucket))
	earlier, changed := wanted[key]
	if !changed {
		return nil
	}
	now, err := present(v, r.Bucket)
	switch {
	case err != nil:
	case earlier.Key != nil:
		if r.Settings, wanted[key], err = bucket.Reverted(r.Bucket, earlier, now); !bytes.Equal(wanted[key].Value, earlier.Value) {
			r.Conflict = Irreversible
		}
	case now != nil:
		r.Conflict = Irreversible
		clear(wanted)
	}
	return err
}
