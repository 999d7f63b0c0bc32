package friend

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"time"

	"holdfast/internal/prose"
	"holdfast/offsite"
	"holdfast/offsite/destination"
	"holdfast/offsite/friend/keptstore"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
)

const checkEvery = 7 * day

// ErrArriving says that a check has no result, since what it missed may have been on its way.
var ErrArriving = errors.New("a backup was arriving during the check")

// Check is the result of the last check of a copy. It takes no key of the owner's.
type Check struct {
	Began       time.Time `json:"began,omitzero"`
	Ended       time.Time `json:"ended,omitzero"` // of the last one that came to a result
	Snapshots   int       `json:"snapshots,omitempty"`
	LockedUntil time.Time `json:"locked_until,omitzero"` // the earliest end of a sampled lock of the newest vault
	Damaged     bool      `json:"damaged,omitempty"`     // in a way that the store has not marked, so the next check reads everything
	Troubles    []string  `json:"troubles,omitempty"`
}

// Check reads all of a space's copy now, and records the result.
func (h Home) Check(ctx context.Context, s Space) error {
	store, err := h.storeOf(s)
	if err != nil {
		return err
	}
	return h.check(ctx, s, store, true)
}

// isDue reports whether the service checks a copy again. It does so weekly, and at once after a finding. A check that
// has not ended, or has found trouble, is repeated daily, unless that would read everything.
func (c Check) isDue(store *keptstore.Store, now time.Time) (bool, error) {
	u, noUsage := store.Usage()
	findings, err := store.Findings()
	if err := errors.Join(noUsage, err); err != nil {
		return false, err
	}
	isNextDay := now.Sub(c.Began).Abs() >= day
	switch {
	case findings.Unchecked:
		return isNextDay || !c.Began.After(c.Ended), nil
	case u.Arrived.IsZero():
		return false, nil
	case len(c.Troubles) > 0 && !c.Damaged:
		return isNextDay, nil
	}
	return isNextDay && now.Sub(c.Ended).Abs() >= checkEvery, nil
}

// check notes its beginning first, so that one which kills the service is not tried at each start.
func (h Home) check(ctx context.Context, s Space, store *keptstore.Store, readsAll bool) error {
	result := Check{Began: h.now().Round(0)}
	if err := h.ChangeSpace(s.ID, func(stored *Space) error {
		stored.Check.Began = result.Began
		return nil
	}); err != nil {
		return err
	}
	if readsAll {
		if err := scrubAll(ctx, store); errors.Is(err, keptstore.ErrAbsent) || ctx.Err() != nil {
			return errors.Join(err, ctx.Err())
		} else if err != nil {
			result.Troubles, result.Damaged = []string{"not all of it can be read: " + err.Error()}, true
		}
	}
	before, _ := store.Usage() // an error comes up in the check
	reports, findings, err := inspect(ctx, store, result.Began)
	after, _ := store.Usage()
	lacks := slices.ContainsFunc(reports, func(r offsite.Report) bool { return r.Missing > 0 })
	switch {
	case lacks && !after.Arrived.Equal(before.Arrived):
		return ErrArriving
	case ctx.Err() != nil, errors.Is(err, keptstore.ErrAbsent):
		return errors.Join(ctx.Err(), err)
	case errors.Is(err, offsite.ErrNoCopy):
		if !after.Arrived.IsZero() {
			result.Troubles = []string{"its files are gone"}
		}
	case err != nil:
		result.Troubles, result.Damaged = []string{"it cannot be checked: " + err.Error()}, s.Check.Damaged
	default:
		result.judge(reports, s.Ends.IsZero())
	}
	result.Ended = h.now().Round(0)
	if err := h.ChangeSpace(s.ID, func(stored *Space) error {
		stored.Check = result
		return nil
	}); err != nil {
		return err
	}
	_ = store.NoteChecked(findings) // otherwise they are checked again
	return nil
}

// inspect compares the files with the ledger. It also returns the findings that its reports cover.
func inspect(ctx context.Context, store *keptstore.Store, now time.Time) ([]offsite.Report, keptstore.Findings, error) {
	uncounted := store.Recount(ctx)
	findings, unknown := store.Findings()
	marked, err := store.MarkedNames()
	if err := cmp.Or(uncounted, unknown, err); err != nil {
		return nil, findings, err
	}
	shows := func(v remote.Version) bool { return isNoParity(v) || marked[v.Name] }
	reports, err := offsite.Check(ctx, view{store, shows}, offsite.CheckOptions{Depth: offsite.Samples, Now: now})
	return reports, findings, err
}

// isNoParity halves the memory of a check. The rotation reads the parity.
func isNoParity(v remote.Version) bool {
	_, o, _ := layout.Parse(v.Name)
	return !o.IsParity()
}

// judge expects renewals only of the newest vault: after a recovery or a move, the others are no longer written.
func (c *Check) judge(reports []offsite.Report, renews bool) {
	var sum offsite.Report
	for _, r := range reports {
		c.Snapshots += r.Snapshots
		sum.Reported += r.Reported
		sum.Missing, sum.Damaged, sum.Foreign = sum.Missing+r.Missing, sum.Damaged+r.Damaged, sum.Foreign+r.Foreign
	}
	newest := slices.MaxFunc(reports, func(a, b offsite.Report) int { return a.Newest.Compare(b.Newest) })
	c.Damaged = c.Damaged || sum.Damaged > sum.Reported
	if newest.Unlocked == 0 {
		c.LockedUntil = newest.LockedUntil
	}
	note := func(holds bool, text string) {
		if holds {
			c.Troubles = append(c.Troubles, text)
		}
	}
	note(sum.Missing > 0, "it lacks "+prose.Plural(sum.Missing, "object"))
	note(sum.Damaged > 0, "it has "+prose.Plural(sum.Damaged, "damaged object"))
	note(sum.Foreign > 0, fmt.Sprintf("other content was sent for %s in the last 30 days", prose.Plural(sum.Foreign, "object")))
	note(newest.Snapshots == 0 && newest.Deleted > 0, "the owner's machine has deleted all its backups")
	endsSoon := c.LockedUntil.Before(c.Began.Add(destination.LockWarning))
	note(renews && newest.Sampled > newest.Damaged && endsSoon, "its locks are not being renewed")
}

// view is some of a store's versions, for a reader of copies.
type view struct {
	*keptstore.Store
	shows func(remote.Version) bool
}

func (view) Put(context.Context, string, []byte, time.Time) (remote.Version, error) {
	return remote.Version{}, errors.ErrUnsupported
}

func (w view) Get(_ context.Context, v remote.Version, offset, length int64) (io.ReadCloser, error) {
	content, err := w.Read(v, offset, length)
	if errors.Is(err, keptstore.ErrAbsent) {
		err = fmt.Errorf("%w: %w", remote.ErrAway, err)
	}
	if err != nil {
		return nil, err
	}
	return content, nil
}

func (w view) List(ctx context.Context, folder string) iter.Seq2[remote.Version, error] {
	return func(yield func(remote.Version, error) bool) {
		for v, err := range w.Store.List(ctx, folder) {
			if (err != nil || w.shows(v)) && !yield(v, err) {
				return
			}
		}
	}
}
