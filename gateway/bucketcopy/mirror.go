package bucketcopy

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
)

// Store is the destination's table.
type Store interface {
	table.Store
	UpdateAfter(ctx context.Context, number uint64, change func(table.Tx) error) error
	Pace(ctx context.Context) error
}

// Outcome is what a copy has done to one bucket.
type Outcome struct {
	Name    string
	Refused error // why the bucket was not copied
	Written int64 // versions and delete markers that were new or different
	Removed int64 // those that the source no longer has
	Bytes   int64 // of content that was sent
	Lost    int64 // versions whose content cannot be read

	lacking int64 // rows of the source that the destination has not received
}

// mirror makes one bucket of the destination equal to the source's.
type mirror struct {
	Outcome
	source   *Source
	from, to table.Reader
	store    Store // nil in a dry run
	lost     func(Loss)
	onlyAdd  bool

	step       step
	incomplete map[bucket.UploadID]error // uploads that lack a part
}

// mirrorAll copies every bucket that the source has, and empties the copies of those that it has removed.
func mirrorAll(ctx context.Context, from *Source, to table.Reader, store Store, o Options) (all []Outcome, err error) {
	if from.Unreadable != nil { // its empty table must not empty earlier copies
		return []Outcome{{Name: "*", Refused: from.Unreadable}}, nil
	}
	names, err := copiedFrom(tablestore.Paged(ctx, to), from.Vault)
	if err != nil {
		return nil, err
	}
	for b, err := range bucket.All(tablestore.Paged(ctx, from), "") {
		if err != nil {
			return nil, err
		}
		names = append(names, b.Name)
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if slices.Contains(o.Skip, name) {
			continue
		}
		m := mirror{
			Outcome: Outcome{Name: name}, source: from, from: wanted{from, o.Choice}, to: to, store: store, lost: o.Lost,
			onlyAdd:    o.OnlyAdd,
			incomplete: map[bucket.UploadID]error{},
		}
		err := m.run(ctx)
		if all = append(all, m.Outcome); err != nil {
			return all, fmt.Errorf("copy bucket %s: %w", name, err)
		}
	}
	return all, nil
}

// The passes over a bucket, in their order.
type pass int

const (
	otherRows pass = iota // settings, parts and unfinished uploads
	olderVersions
	currentObjects
	removals
)

// run relies on the order of the passes: a version finds its content in the row that it had before.
//
// SPEC: Parts are written before their versions, older versions before the current objects, and deletions last.
func (m *mirror) run(ctx context.Context) error {
	if err := m.begin(ctx); err != nil || m.Refused != nil {
		return err
	}
	for now := otherRows; now <= removals; now++ {
		later := false
		for d, err := range differences(ctx, m.from, m.to, m.Name) {
			var due pass
			if err == nil {
				due, err = m.take(ctx, d, now)
			}
			if err != nil {
				return err
			}
			later = later || due > now
		}
		if err := m.flush(ctx); err != nil || !later {
			return err
		}
	}
	return nil
}

// begin forgets the origin of a bucket that the destination has emptied, so that the digest starts from nothing.
func (m *mirror) begin(ctx context.Context) error {
	there, key := tablestore.Paged(ctx, m.to), origin{}.row(m.Name).Key
	empty, refusal, err := admit(there, m.source, m.Name)
	if err == nil && refusal == nil && m.onlyAdd {
		refusal, err = m.removes(ctx)
	}
	if m.Refused = refusal; err != nil || !empty || m.store == nil {
		return err
	}
	if _, noted, err := there.Get(key); err != nil || !noted {
		return err
	}
	return m.store.Update(ctx, func(tx table.Tx) error { tx.Delete(key); return nil })
}

// removes returns ErrRemoves as a refusal unless every row of the destination stays, or is a version that only moves.
func (m *mirror) removes(ctx context.Context) (refusal, _ error) {
	for d, err := range differences(ctx, m.from, m.to, m.Name) {
		var had, stays *bucket.Object
		if err == nil {
			had, err = bucket.VersionIn(d.Now)
		}
		if err == nil && had != nil {
			stays, err = sameVersion(tablestore.Paged(ctx, m.from), had)
		}
		if err != nil {
			return nil, err
		}
		if d.Now.Key != nil && (stays == nil || stays.Digest != had.Digest || !stays.Lock.Covers(had.Lock, m.source.Now)) {
			return ErrRemoves, nil
		}
	}
	return nil, nil
}

// take returns the pass in which a difference is due, and acts on it if that is now.
func (m *mirror) take(ctx context.Context, d tablestore.Difference, now pass) (due pass, err error) {
	o, err := bucket.VersionIn(d.Then)
	switch {
	case err != nil:
		return 0, err
	case d.Then.Key == nil:
		due = removals
	case o == nil:
		due = otherRows
	case o.Current():
		due = currentObjects
	default:
		due = olderVersions
	}
	switch {
	case due != now:
		return due, nil
	case due == removals:
		return due, m.remove(ctx, d.Now)
	case o == nil:
		return due, m.add(ctx, change{Row: d.Then, foreign: true})
	}
	return due, m.putVersion(ctx, o, d.Then)
}

// putVersion sends no content that the destination has under the version's earlier row.
func (m *mirror) putVersion(ctx context.Context, o *bucket.Object, row table.Row) error {
	had, err := sameVersion(tablestore.Paged(ctx, m.to), o)
	if err != nil {
		return err
	}
	c := change{Row: row, foreign: true}
	if lost := m.incomplete[o.Upload()]; lost != nil {
		c.foreign, c.lost = false, lost
	} else if had != nil && had.Digest == o.Digest && len(had.Chunks) == len(row.Chunks) {
		c.foreign, c.Chunks = false, had.Chunks
	}
	return m.add(ctx, c)
}

// sameVersion finds a version in another table, whether or not it is the current object there. It may return nil.
func sameVersion(v table.View, o *bucket.Object) (*bucket.Object, error) {
	current, older := o.RowKeys()
	for _, key := range [][]byte{current, older} {
		row, _, err := v.Get(key)
		if err != nil {
			return nil, err
		}
		if other, err := bucket.VersionIn(row); err != nil || other != nil && bytes.Equal(other.Identity(), o.Identity()) {
			return other, err
		}
	}
	return nil, nil
}

// remove deletes a row that the source lacks, unless it stands in for a lost object: as its delete marker, or as
// a part of the object that it has replaced.
func (m *mirror) remove(ctx context.Context, row table.Row) error {
	o, err := bucket.VersionIn(row)
	if err != nil || m.Lost > 0 && bucket.PartOf(row) != "" {
		return err
	}
	if o != nil {
		moved, err := sameVersion(tablestore.Paged(ctx, m.from), o)
		if err != nil {
			return err
		}
		current, _ := o.RowKeys()
		_, arrived, err := tablestore.Paged(ctx, m.to).Get(current)
		if err != nil || moved != nil && moved.Current() && !arrived {
			return err
		}
		if moved == nil {
			m.Removed++
		}
	}
	return m.add(ctx, change{Row: table.Row{Key: row.Key}, gone: true})
}

func (m *mirror) add(ctx context.Context, c change) error {
	if m.step.add(c) {
		return m.flush(ctx)
	}
	return nil
}

// flush writes the step, and then the delete markers for what it has lost.
func (m *mirror) flush(ctx context.Context) (err error) {
	s := m.step
	if m.step = (step{}); len(s.changes) == 0 {
		return nil
	}
	sent := s.content
	s.spare = m.sendSpares
	if m.store != nil {
		sent, err = s.write(ctx, m.from, m.store, m.source.Number, m.apply)
	}
	if err != nil {
		return err
	}
	m.Bytes += sent
	for _, c := range s.changes {
		if err := m.account(ctx, c); err != nil {
			return err
		}
	}
	return m.flush(ctx)
}

// apply notes the bucket's new digest in the same transaction as the changes. Applying them twice does no harm.
func (m *mirror) apply(tx table.Tx, changes []change) error {
	last, _, err := tx.Get(origin{}.row(m.Name).Key)
	if err != nil {
		return err
	}
	rows := parseOrigin(last).rows
	for _, c := range changes {
		old, found, err := tx.Get(c.Key)
		if err != nil {
			return err
		}
		if found {
			rows.toggle(old)
		}
		if c.gone {
			tx.Delete(c.Key)
			continue
		}
		rows.toggle(c.Row)
		tx.Put(c.Row)
	}
	if noted := (origin{m.source.Vault, m.source.Number, rows}).row(m.Name); rows == (digest{}) {
		tx.Delete(noted.Key)
	} else {
		tx.Put(noted)
	}
	return nil
}
