package bucketpast

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"holdfast/bucket/tablestore"
	"holdfast/internal/concern"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/vault/deletion/longpast"
)

const (
	sampleEvery = 6 * time.Hour
	turnTime    = 10 * time.Minute // within which a writer commits after the start of a month, clocks' differences included
	overdueTime = day
	checkTime   = 2 * time.Hour // for one look
)

// Watched is the vault as a Trustee needs it.
type Watched interface {
	tablestore.Ledger
	LongPast() longpast.Rule
	Referred(ctx context.Context, commit ident.CID) (map[ident.CID]bool, error)
}

// Trustee checks the long past at a Store that only reads. It believes the ledger and its own book, and nothing that
// the writer says.
type Trustee struct {
	Store *tablestore.Store
	Vault Watched
	File  string // of the book
}

// Look does what is due, and returns the open concerns. The error is only about the file.
func (t Trustee) Look(ctx context.Context) ([]concern.Concern, error) {
	rule := t.Vault.LongPast()
	seen, damage := longpast.ChangeBook(ctx, t.File, func(b *longpast.Book) { b.Expect(rule) })
	if !rule.On() {
		return seen.Concerns(), damage
	}
	now := t.Vault.Now()
	failure := t.check(ctx, &seen, rule, now)
	if ctx.Err() != nil {
		return seen.Concerns(), damage
	}
	b, err := longpast.ChangeBook(ctx, t.File, func(b *longpast.Book) {
		seen.Expected, seen.Findings = b.Expected, b.Findings // a person may have accepted them meanwhile
		*b = seen
		enter(b, now, failure)
	})
	return b.Concerns(), errors.Join(damage, err)
}

var (
	errUnheld = errors.New("none is held for long enough")
	errLacks  = errors.New("lacks data")
)

// enter notes the outcome of a check. An earlier month's findings stay, since nothing can mend them.
func enter(b *longpast.Book, now time.Time, failure error) {
	month := longpast.Month(now)
	name := month.Format("2006-01")
	late := !b.Since.IsZero() && min(now.Sub(month), now.Sub(b.Since)) > overdueTime
	switch {
	case errors.Is(failure, errLacks):
		b.Checked = month
		b.Raise(name+"/lacks", failure.Error())
	case b.Checked.Equal(month):
		b.End(name)
	case failure != nil && late:
		b.Raise(name, "the hold on the buckets' state of "+name+" is overdue: "+prose.Cut(prose.Gist(failure.Error()), 200))
	}
}

// check brings the book's samples up to date, and judges the month's held state once.
func (t Trustee) check(ctx context.Context, b *longpast.Book, rule longpast.Rule, now time.Time) error {
	ctx, cancel := context.WithTimeout(ctx, checkTime)
	defer cancel()
	if b.Since.IsZero() || b.Since.After(now) {
		if filled, err := hasObjects(ctx, t.Store); err == nil && !filled && b.Sampled.IsZero() {
			return nil
		}
		b.Since = now
	}
	month := longpast.Month(now)
	if err := t.sample(ctx, b, now); err != nil || b.Checked.Equal(month) {
		return err
	}
	held, err := heldThisYear(ctx, t.Vault, now)
	if err != nil || dueAfter(held, rule, now) > 0 {
		return cmp.Or(err, errUnheld)
	}
	if held = slices.DeleteFunc(held, func(s tablestore.State) bool { return s.Time.Before(month) }); len(held) > 0 {
		longest := slices.MaxFunc(held, func(a, b tablestore.State) int { return a.HeldUntil.Compare(b.HeldUntil) })
		if !longest.Released { // that has taken all steps of a deletion
			err = t.verify(ctx, longest, b)
		}
	}
	if err == nil {
		b.Checked = month
	}
	return err
}
