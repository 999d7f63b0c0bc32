package bucket

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/bucket/table"
)

// Expire applies the lifecycle rules of all buckets, and returns how many versions and uploads it has removed
// or hidden. It writes nothing unless something is due, and a failure in one bucket does not stop the others.
func Expire(ctx context.Context, s table.Store, now time.Time) (int, error) {
	ctx = table.WithAuthor(table.MakingRoom(ctx), table.Author{ID: table.ByLifecycle})
	all, err := buckets(ctx, s)
	x := expiry{store: s, now: now}
	for _, b := range all {
		x.name = b.Name
		if failure := x.run(ctx); failure != nil && !errors.Is(failure, ErrNoBucket) {
			err = errors.Join(err, fmt.Errorf("apply the lifecycle of %s: %w", b.Name, failure))
		}
	}
	return x.removed, err
}

type expiry struct {
	store   table.Store
	now     time.Time
	name    string
	removed int
}

func (x *expiry) run(ctx context.Context) error {
	var rules []Rule
	err := View(ctx, x.store, x.name, func(b *Bucket) (err error) {
		rules, err = b.rules()
		return err
	})
	if err != nil || len(rules) == 0 {
		return err
	}
	dueVersions := func(b *Bucket, q Query) (Page[*Object], error) {
		p, err := b.Versions(q)
		p.Items = slices.DeleteFunc(p.Items, func(o *Object) bool {
			due, failure := b.expires(rules, o, x.now)
			err = errors.Join(err, failure)
			return !due
		})
		return p, err
	}
	var full error
	err = pages(ctx, x.store, x.name, "", dueVersions, func(p []*Object) error {
		err := apply(ctx, x, p, x.remove)
		if errors.Is(err, table.ErrFull) { // delete markers take room, and must not hold up the removals that make some
			full, err = err, apply(ctx, x, slices.DeleteFunc(p, (*Object).current), x.remove)
		}
		return err
	})
	if err != nil {
		return err
	}
	return errors.Join(full, pages(ctx, x.store, x.name, "", (*Bucket).Uploads, func(p []*Upload) error {
		return apply(ctx, x, slices.DeleteFunc(p, func(u *Upload) bool { return !x.abandoned(rules, u) }), x.abort)
	}))
}

func (x *expiry) abandoned(rules []Rule, u *Upload) bool {
	return slices.ContainsFunc(rules, func(r Rule) bool { return r.aborts(u, x.now) })
}

// apply acts on candidates in as many transactions as they need. Act judges each again, by that transaction's rules.
func apply[T any](ctx context.Context, x *expiry, candidates []T, act func(*Editor, []Rule, T) (bool, error)) error {
	for len(candidates) > 0 {
		removed := 0
		err := Update(ctx, x.store, x.name, func(e *Editor) error {
			rules, err := e.rules()
			for ; err == nil && len(candidates) > 0 && !e.Full(); candidates = candidates[1:] {
				var acted bool
				if acted, err = act(e, rules, candidates[0]); acted {
					removed++
				}
			}
			return err
		})
		if err != nil {
			return err
		}
		x.removed += removed
	}
	return nil
}

func (x *expiry) remove(e *Editor, rules []Rule, seen *Object) (bool, error) {
	o, err := e.Object(seen.Key, seen.Version())
	if Missing(err) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	if due, err := e.expires(rules, o, x.now); !due || err != nil {
		return false, err
	}
	d := Deletion{Key: o.Key, By: e.ACL.Owner}
	if !o.current() {
		d.Version = o.Version()
	}
	if _, err = e.Delete(d); errors.Is(err, ErrLocked) {
		return false, nil
	}
	return err == nil, err
}

func (x *expiry) abort(e *Editor, rules []Rule, seen *Upload) (bool, error) {
	u, err := e.Upload(seen.Key, seen.ID)
	if errors.Is(err, ErrNoUpload) || err == nil && !x.abandoned(rules, u) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	return true, e.Abort(u)
}
