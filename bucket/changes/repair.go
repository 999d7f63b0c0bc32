package changes

import (
	"bytes"
	"errors"
	"maps"
	"slices"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
)

// Conflict says why a Subject does not return to its state before all chosen changes. It is empty if it does.
type Conflict string

// The conflicts.
const (
	ChangedAgain   Conflict = "changed_again"   // it stays as it is
	ChangedBetween Conflict = "changed_between" // it returns to another change, which lies between chosen ones
	Irreversible   Conflict = "irreversible"    // a new bucket, versioning and object lock stay; so does an object whose parts were replaced
)

// Repair is what a rewind does to one Subject.
type Repair struct {
	bucket.Subject
	Rows     []tablestore.Difference // Then is to be written, in this order; a conflict may have none
	Conflict Conflict
	Stamp                   // of the other change in a conflict, or else of the last one that is undone
	Settings *bucket.Bucket // afterwards, if the Repair changes them

	seen []table.Row // all rows of the Subject, as the Repair expects them
}

// Applies reports whether the Subject is still as it was when the Repair was worked out.
func (r Repair) Applies(v table.View) (bool, error) {
	now, err := r.Subject.Rows(v)
	return err == nil && slices.EqualFunc(r.seen, now, func(a, b table.Row) bool {
		return bytes.Equal(a.Key, b.Key) && !tablestore.Difference{Then: a, Now: b}.Differs()
	}), err
}

// Effect describes the Repair as a change.
func (r Repair) Effect() (Change, error) {
	forward := make([]tablestore.Difference, len(r.Rows))
	for i, d := range r.Rows {
		forward[i] = tablestore.Difference{Then: d.Now, Now: d.Then}
	}
	return Describe(r.Subject, forward...)
}

// Versions returns those that the Repair writes, and those whose rows it replaces or deletes.
func (r Repair) Versions() (written, replaced []*bucket.Object, err error) {
	add := func(all []*bucket.Object, row table.Row) []*bucket.Object {
		o, failure := bucket.VersionIn(row)
		if err = errors.Join(err, failure); o == nil {
			return all
		}
		return append(all, o)
	}
	for _, d := range r.Rows {
		written, replaced = add(written, d.Then), add(replaced, d.Now)
	}
	return written, replaced, err
}

// aimAt sets the Rows that lead to wanted ones. A wanted row without a key is deleted.
func (r *Repair) aimAt(wanted map[string]table.Row) {
	now := byKey(r.seen)
	for _, key := range slices.Sorted(maps.Keys(wanted)) {
		if d := (tablestore.Difference{Then: wanted[key], Now: now[key]}); d.Differs() {
			r.Rows = append(r.Rows, d)
		}
	}
}

func byKey(rows []table.Row) map[string]table.Row {
	all := make(map[string]table.Row, len(rows))
	for _, row := range rows {
		all[string(row.Key)] = row
	}
	return all
}

// addParts writes the parts of returning versions before those, and deletes the parts of removed ones last.
func (r *Repair) addParts(partsOf func(*bucket.Object) ([]table.Row, error)) error {
	written, replaced, err := r.Versions()
	if err != nil {
		return err
	}
	var first []tablestore.Difference
	needed := map[string]bool{}
	for _, o := range written {
		parts, err := partsOf(o)
		if errors.Is(err, bucket.ErrChanged) {
			r.Rows, r.Conflict = nil, Irreversible
			return nil
		} else if err != nil {
			return err
		}
		if len(parts) > 0 { // a rewind may have brought the upload back, and its end would take the parts along
			first = append(first, tablestore.Difference{Now: table.Row{Key: o.UploadKey()}})
		}
		for i, key := range o.PartKeys() {
			needed[string(key)] = true
			first = append(first, tablestore.Difference{Then: table.Row{Key: key, Value: parts[i].Value, Chunks: parts[i].Chunks}})
		}
	}
	r.Rows = append(first, r.Rows...)
	for _, o := range replaced {
		for _, key := range o.PartKeys() {
			if !needed[string(key)] {
				r.Rows = append(r.Rows, tablestore.Difference{Now: table.Row{Key: key}})
			}
		}
	}
	return nil
}

// present returns a bucket, or nil if there is none.
func present(v table.View, name string) (*bucket.Bucket, error) {
	b, err := bucket.Open(v, name)
	if errors.Is(err, bucket.ErrNoBucket) {
		return nil, nil
	}
	return b, err
}

// Fits returns bucket.ErrUnfit if a bucket's settings have no place for a version that the Repair writes.
func (r Repair) Fits(b *bucket.Bucket) error {
	written, _, err := r.Versions()
	for i := 0; err == nil && i < len(written); i++ {
		err = b.Fits(written[i])
	}
	return err
}

// Unlocks counts the versions that are locked now, and that the Repair removes or gives a weaker lock.
func (r Repair) Unlocks(now time.Time) (n int64, err error) {
	written, replaced, err := r.Versions()
	locks := map[string]bucket.Lock{}
	for _, o := range written {
		locks[string(o.Identity())] = o.Lock
	}
	for _, o := range replaced {
		if !locks[string(o.Identity())].Covers(o.Lock, now) {
			n++
		}
	}
	return n, err
}
