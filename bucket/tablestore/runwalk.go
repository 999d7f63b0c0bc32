package tablestore

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"

	"holdfast/bucket/table"
)

// sortPage is how many entries of the index of changes are read in one view. The file cannot grow during a view.
const sortPage = 1 << 14

var errNoSort = errors.New("the changed keys cannot be sorted")

// runWalk reads a run from the file in the order of its keys, one chunk at a time, while the table changes. It leaves
// out what was changed after upto: the records that are replayed after the runs have that. It must be closed.
type runWalk struct {
	local   *local
	upto    uint64
	changed *sorter // the entries of the index of changes that are left; nil for a base
	from    []byte  // above all keys so far, and not above the next; nil at the end
	last    []byte  // the key that was added last
	chunk   []byte
	weight  int64 // of the chunk
}

// walkRun begins, at a key, the run of the changes after a transaction, or the base after 0. The error may be errNoSort.
func (l *local) walkRun(ctx context.Context, after, upto uint64, from []byte) (_ *runWalk, err error) {
	w := &runWalk{local: l, upto: upto, from: from}
	if from == nil {
		w.from = []byte{0}
	}
	if after == 0 {
		return w, nil
	}
	if w.changed, err = newSorter(l.path+".run", sortMemory); err != nil {
		return nil, fmt.Errorf("%w: %w", errNoSort, err)
	}
	for next := changedKey(after+1, nil); next != nil; {
		if next, err = w.sortFrom(next); err != nil || ctx.Err() != nil {
			w.close()
			return nil, errors.Join(err, ctx.Err())
		}
	}
	return w, nil
}

// close accepts nil.
func (w *runWalk) close() {
	if w != nil && w.changed != nil {
		w.changed.close()
	}
}

// sortFrom gives the sorter one page of the index of changes, and returns where the next begins.
func (w *runWalk) sortFrom(from []byte) (next []byte, err error) {
	count := 0
	err = w.local.walk(changedBucket, from, func(_ *view, entry []byte, weight uint64, deletes []byte) error {
		number, key := binary.BigEndian.Uint64(entry), entry[8:]
		switch count++; {
		case number > w.upto:
			return errEnough
		case count > sortPage:
			next = bytes.Clone(entry)
			return errEnough
		case bytes.Compare(key, w.from) < 0:
			return nil
		}
		value := append(binary.AppendUvarint(nil, weight), deletes...)
		if err := w.changed.add(&change{Row: table.Row{Key: key, Value: value}, number: number}); err != nil {
			return fmt.Errorf("%w: %w", errNoSort, err)
		}
		return nil
	})
	return next, err
}

// next returns the next chunk, which is valid until the next call. Only the last can be empty.
func (w *runWalk) next() (_ []byte, err error) {
	from := w.from
	w.from = nil
	w.chunk, w.weight = w.chunk[:0], 0
	if w.changed != nil {
		err = w.fillWithChanges()
	} else {
		err = w.fillWithRows(from)
	}
	return w.chunk, err
}

// endsBefore ends a full chunk between two keys.
func (w *runWalk) endsBefore(key []byte) bool {
	if len(w.chunk) >= runChunk && !bytes.Equal(key, w.last) {
		w.from = separator(w.last, key)
	}
	return w.from != nil
}

func (w *runWalk) fillWithRows(from []byte) error {
	return w.local.walk(rowsBucket, from, func(_ *view, key []byte, number uint64, body []byte) error {
		if w.endsBefore(key) {
			return errEnough
		}
		if number <= w.upto {
			w.add(key, body, int64(len(key)+len(body)))
		}
		return nil
	})
}

func (w *runWalk) fillWithChanges() error {
	v, err := w.local.view(nil)
	if err != nil {
		return err
	}
	defer v.close()
	return w.local.guard(func() error {
		return w.changed.drainUntil(w.endsBefore, func(entry *change) error { return w.addChanged(v, entry) })
	})
}

// addChanged does not take a missing row for a deleted one: a flipped bit in a key also hides a row.
func (w *runWalk) addChanged(v *view, entry *change) error {
	weight, length := binary.Uvarint(entry.Value)
	deletes := len(entry.Value) > length
	switch stored := v.rows.Get(entry.Key); {
	case stored != nil:
		last, body, err := splitStored(entry.Key, stored)
		if err == nil && last == entry.number {
			w.add(entry.Key, body, int64(weight))
		}
		return err
	case deletes:
		w.add(entry.Key, nil, int64(weight))
	case v.tx.Bucket([]byte(changedBucket)).Get(changedKey(entry.number, entry.Key)) != nil: // a later deletion removes the entry
		return errDamaged
	}
	return nil
}

// add takes no body for a deletion. The index of changes can have several deletions of one key.
func (w *runWalk) add(key, body []byte, weight int64) {
	w.weight += weight
	switch {
	case bytes.Equal(key, w.last):
	case body == nil:
		w.chunk = append(appendBytes(w.chunk, key), 0)
	default:
		w.chunk = append(append(appendBytes(w.chunk, key), 1), body...)
	}
	w.last = append(w.last[:0], key...)
}
