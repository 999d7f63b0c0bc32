package tablestore

import (
	"bytes"
	"iter"

	bolt "go.etcd.io/bbolt"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
)

// mark names a state of the table.
type mark struct {
	Number uint64           `cbor:"number"` // of its last transaction
	Time   int64            `cbor:"time"`   // the latest of any transaction
	At     journal.Position `cbor:"at"`
	// Acknowledged is as far as a writer or a standby with this copy knew records to be durable. Later ones may never have been.
	Acknowledged journal.Position `cbor:"acknowledged"`
}

// layer has the changes above the local file. It is not modified once it is shared.
type layer struct {
	mark
	tree   changeTree
	floor  uint64 // it lacks the changes up to this number
	weight int64  // of all changes since the file was opened
}

// fork returns a copy that may be modified, without the changes up to saved. One layer is forked by one goroutine at a time.
func (l *layer) fork(saved uint64) *layer {
	next := *l
	if saved <= l.floor {
		next.tree = cloneTree(l.tree)
		return &next
	}
	next.tree, next.floor = newTree(), saved
	for c := range l.after(saved) {
		next.tree.ReplaceOrInsert(c)
	}
	return &next
}

// after yields the changes of later transactions, by key.
func (l *layer) after(number uint64) iter.Seq[*change] {
	return func(yield func(*change) bool) {
		walkTree(l.tree, nil, func(c *change) bool { return c.number <= number || yield(c) })
	}
}

func (l *layer) add(c *change) {
	l.tree.ReplaceOrInsert(c)
	l.weight += weight(c.Row) + 128 // with what it takes in memory
}

// at returns the same layer as the state at a position that has become durable.
func (l *layer) at(p journal.Position) *layer {
	next := *l
	next.At, next.Acknowledged = p, p
	return &next
}

// view implements table.View over a layer and the file.
type view struct {
	local    *local
	tx       *bolt.Tx
	rows     *bolt.Bucket
	layer    *layer
	saved    uint64 // tx has all changes up to this number; it does not see what is saved later
	internal bool   // it shows the keys that begin with a zero byte
}

func (v *view) close() { _ = v.tx.Rollback() } // it only reads

func (v *view) hidden(key []byte) bool { return len(key) == 0 || key[0] == 0 && !v.internal }

// Get implements table.View.
func (v *view) Get(key []byte) (row table.Row, found bool, err error) {
	if v.hidden(key) {
		return row, false, nil
	}
	if c, ok := v.layer.tree.Get(&change{Row: table.Row{Key: key}}); ok && !c.gone {
		return c.Row, true, nil
	} else if ok {
		return row, false, nil
	}
	err = v.local.guard(func() (err error) {
		if stored := v.rows.Get(key); stored != nil {
			row, _, err = parseStored(key, stored)
			found = err == nil
		}
		return err
	})
	return row, found, err
}

// Scan implements table.View.
func (v *view) Scan(from []byte) iter.Seq2[table.Row, error] { return v.scan(v.layer, from) }

func (v *view) scan(l *layer, from []byte) iter.Seq2[table.Row, error] {
	if !v.internal && v.hidden(from) {
		from = []byte{1}
	}
	return func(yield func(table.Row, error) bool) {
		s := scanner{local: v.local, cursor: v.rows.Cursor()}
		s.move(func() ([]byte, []byte) { return s.cursor.Seek(from) })
		more := true
		walkTree(l.tree, from, func(c *change) bool {
			more = s.yieldBefore(c.Key, yield) && (c.gone || yield(c.Row, nil))
			return more
		})
		if more {
			s.yieldBefore(nil, yield)
		}
	}
}

// scanner walks the rows of the file.
type scanner struct {
	local  *local
	cursor *bolt.Cursor
	row    table.Row // without a key at the end
	err    error
}

func (s *scanner) move(step func() (key, stored []byte)) {
	s.row = table.Row{}
	s.err = s.local.guard(func() (err error) {
		if key, stored := step(); key != nil {
			s.row, _, err = parseStored(key, stored)
		}
		return err
	})
}

// yieldBefore yields the rows before a key, or all if that is nil, and skips the row of that key. It reports whether to go on.
func (s *scanner) yieldBefore(key []byte, yield func(table.Row, error) bool) bool {
	for ; s.err == nil && s.row.Key != nil; s.move(s.cursor.Next) {
		order := -1
		if key != nil {
			order = bytes.Compare(s.row.Key, key)
		}
		if order > 0 {
			return true
		}
		if order < 0 && !yield(s.row, nil) {
			return false
		}
	}
	if s.err != nil {
		yield(table.Row{}, s.err)
	}
	return s.err == nil
}
