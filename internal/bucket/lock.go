package bucket

import (
	"iter"
	"time"

	"holdfast/internal/table"
)

// Mode is the kind of an object lock.
type Mode uint8

// The modes. A request with the right to bypass may lift Governance. No request lifts Compliance.
const (
	NoMode Mode = iota
	Governance
	Compliance
)

func (d *decoder) mode() Mode { return Mode(d.upTo(uint64(Compliance))) }

// Hold is the state of a legal hold.
type Hold uint8

// The states of a legal hold.
const (
	NoHold Hold = iota // it was never set
	HoldOff
	HoldOn
)

// Lock is what protects a version from deletion.
type Lock struct {
	Mode  Mode
	Until time.Time
	Hold  Hold
}

// Retains reports whether the lock has a mode whose date is still ahead.
func (l Lock) Retains(now time.Time) bool { return l.Mode != NoMode && now.Before(l.Until) }

func (l Lock) binds(now time.Time, bypass bool) bool {
	return l.Retains(now) && (l.Mode == Compliance || !bypass)
}

func (l Lock) protects(now time.Time, bypass bool) bool {
	return l.Hold == HoldOn || l.binds(now, bypass)
}

// The longest default retention.
const (
	MaxRetentionDays  = 36500
	MaxRetentionYears = 100
)

// Retention is the lock that new versions get unless they name their own.
type Retention struct {
	Mode        Mode
	Days, Years int
}

// Until returns the date for a version that is written now.
func (r Retention) Until(now time.Time) time.Time { return now.AddDate(r.Years, 0, r.Days) }

// Admits returns ErrNoLocking if a version in this bucket cannot have the lock.
func (b *Bucket) Admits(l Lock) error {
	if l != (Lock{}) && !b.Locking {
		return ErrNoLocking
	}
	return nil
}

// Amend replaces the attributes of a version that this transaction has read. While its retention binds,
// the mode stays and the date only moves ahead.
func (e *Editor) Amend(o *Object, a Attributes, bypass bool) error {
	if err := e.Admits(a.Lock); err != nil {
		return err
	}
	if o.Lock.binds(e.Now(), bypass) && (a.Lock.Mode != o.Lock.Mode || a.Lock.Until.Before(o.Lock.Until)) {
		return ErrLocked
	}
	o.Attributes = a
	e.file(o)
	return nil
}

// Held is a version under a retention or a legal hold.
type Held struct {
	*Object
	// Rows are the bucket's settings, the version's parts and its own row, in ascending order.
	// The last one's key changes when the version ceases to be the latest, or becomes so again.
	Rows []table.Row
}

// Locked yields the versions of all buckets that are retained beyond now, or have a legal hold.
// It reads every version of the buckets that have object lock. Nothing follows an error.
func Locked(v table.View, now time.Time) iter.Seq2[Held, error] {
	return func(yield func(Held, error) bool) {
		for b, err := range All(v, "") {
			if err != nil {
				yield(Held{}, err)
				return
			}
			if b.Locking && !b.locked(now, yield) {
				return
			}
		}
	}
}

func (b *Bucket) locked(now time.Time, yield func(Held, error) bool) bool {
	settings := table.Row{Key: b.key(settingsRow, ""), Value: b.encode()}
	for o, err := range b.versions("", newest) {
		if err == nil && !o.Lock.protects(now, false) {
			continue
		}
		h := Held{o, []table.Row{settings}}
		if err == nil {
			h.Rows, err = b.appendRows(h.Rows, o)
		}
		if !yield(h, err) || err != nil {
			return false
		}
	}
	return true
}

func (b *Bucket) appendRows(all []table.Row, o *Object) ([]table.Row, error) {
	if o.upload != "" {
		for row, err := range rows(b.view, b.key(partRow, string(o.upload))) {
			if err != nil {
				return nil, err
			}
			all = append(all, row)
		}
	}
	return append(all, table.Row{Key: b.place(o), Value: o.encode(), Chunks: o.Chunks}), nil
}
