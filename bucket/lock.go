package bucket

import (
	"fmt"
	"iter"
	"slices"
	"time"

	"holdfast/bucket/table"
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

// Protects reports whether the lock retains its version beyond now, or has a legal hold.
func (l Lock) Protects(now time.Time) bool { return l.protects(now, false) }

// With returns the lock, strengthened by another. The retention is one of the two, so no date gets a stronger mode than it had.
func (l Lock) With(other Lock, now time.Time) Lock {
	if other.Hold == HoldOn {
		l.Hold = HoldOn
	}
	if other.Retains(now) && (!l.Retains(now) || other.Mode > l.Mode || other.Mode == l.Mode && other.Until.After(l.Until)) {
		l.Mode, l.Until = other.Mode, other.Until
	}
	return l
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

// Held is a version as a hold keeps it. Its rows together are a table that this package can read.
type Held struct {
	*Object
	Settings table.Row // of its bucket
	// Parts reads the rows of its parts, which may be too many for memory. It ends with ErrChanged if one has gone.
	Parts iter.Seq2[table.Row, error]
	Row   table.Row // its key changes when the version ceases to be the latest, or becomes so again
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
	for h, err := range b.AllHeld() {
		if (err != nil || h.Lock.Protects(now)) && !yield(h, err) || err != nil {
			return false
		}
	}
	return true
}

// AllHeld yields every version but the delete markers, in the order of their identities. Nothing follows an error.
func (b *Bucket) AllHeld() iter.Seq2[Held, error] {
	return func(yield func(Held, error) bool) {
		settings := b.settingsRow()
		for o, err := range b.versions("", newest) {
			if err != nil {
				yield(Held{}, err)
				return
			}
			if !o.Marker && !yield(b.held(o, settings), nil) {
				return
			}
		}
	}
}

// HeldIn returns a version with the settings and parts that a view has for it.
func HeldIn(v table.View, o *Object) (Held, error) {
	b, err := Open(v, o.Bucket)
	if err != nil {
		return Held{}, err
	}
	return b.held(o, b.settingsRow()), nil
}

func (b *Bucket) settingsRow() table.Row {
	return table.Row{Key: b.key(settingsRow, ""), Value: b.encode()}
}

func (b *Bucket) held(o *Object, settings table.Row) Held {
	return Held{o, settings, b.partRows(o), table.Row{Key: b.place(o), Value: o.encode(), Chunks: o.Chunks}}
}

// Content returns all chunks of the version, those of its parts too.
func (h Held) Content() ([]table.Chunk, error) {
	chunks := slices.Clip(h.Row.Chunks)
	for part, err := range h.Parts {
		if err != nil {
			return nil, err
		}
		chunks = append(chunks, part.Chunks...)
	}
	if sizeOf(chunks) != h.Size {
		return nil, fmt.Errorf("read %q: its content does not have its size: %w", h.Key, ErrFormat)
	}
	return chunks, nil
}

func (b *Bucket) partRows(o *Object) iter.Seq2[table.Row, error] {
	return func(yield func(table.Row, error) bool) {
		for x := range o.Extents() {
			row, found, err := b.view.Get(b.partKey(o.upload, x.Number))
			if err == nil && !found {
				err = ErrChanged
			}
			if !yield(row, err) || err != nil {
				return
			}
		}
	}
}
