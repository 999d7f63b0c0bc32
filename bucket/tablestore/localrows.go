package tablestore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"iter"

	bolt "go.etcd.io/bbolt"

	"holdfast/bucket/table"
)

// The buckets of the local file. Numbers in keys are big-endian.
const (
	rowsBucket    = "rows"    // key: checksum, number of the last change, body
	changedBucket = "changed" // number and key of each change since the base: checksum, weight, and a byte if it deletes
	liveBucket    = "live"    // log: checksum, stored bytes that rows name
	outlineBucket = "outline" // log and offset: checksum, 0, passage
	stateBucket   = "state"

	checksumSize = 4
	runChunk     = 1 << 20 // where a run is cut; one more row may exceed it
)

func checksum(key, value []byte) uint32 {
	return crc32.Update(crc32.ChecksumIEEE(key), crc32.IEEETable, value)
}

// withChecksum fills the first bytes of a stored value. A flipped bit would otherwise reach the next run.
func withChecksum(key, stored []byte) []byte {
	binary.BigEndian.PutUint32(stored, checksum(key, stored[checksumSize:]))
	return stored
}

func checked(key, stored []byte) ([]byte, error) {
	if len(stored) < checksumSize+8 || binary.BigEndian.Uint32(stored) != checksum(key, stored[checksumSize:]) {
		return nil, errDamaged
	}
	return stored[checksumSize:], nil
}

func numbered(n uint64, room int) []byte {
	return binary.BigEndian.AppendUint64(make([]byte, checksumSize, checksumSize+8+room), n)
}

// splitStored returns the number that a stored value begins with, and the rest.
func splitStored(key, stored []byte) (uint64, []byte, error) {
	p, err := checked(key, stored)
	if err != nil {
		return 0, nil, err
	}
	return binary.BigEndian.Uint64(p), p[8:], nil
}

// parseStored returns a copy of a stored row, and the number of its last change.
func parseStored(key, stored []byte) (table.Row, uint64, error) {
	number, body, err := splitStored(key, stored)
	if err != nil {
		return table.Row{}, 0, err
	}
	both := append(append(make([]byte, 0, len(key)+len(body)), key...), body...)
	p := parser{rest: both}
	row := p.body(p.take(len(key)))
	if p.err() != nil {
		return table.Row{}, 0, errDamaged
	}
	return row, number, nil
}

func changedKey(number uint64, key []byte) []byte {
	return append(binary.BigEndian.AppendUint64(make([]byte, 0, 8+len(key)), number), key...)
}

// rowWriter keeps the rows, their weight, the index of changes and the count of live bytes in step.
type rowWriter struct {
	rows, changed *bolt.Bucket
	state         *saved
	live          map[uint64]int64 // differences
}

func newRowWriter(tx *bolt.Tx, s *saved) rowWriter {
	w := rowWriter{tx.Bucket([]byte(rowsBucket)), tx.Bucket([]byte(changedBucket)), s, map[uint64]int64{}}
	w.changed.FillPercent = 0.95
	return w
}

func writeChanges(tx *bolt.Tx, s *saved, changes iter.Seq[*change]) error {
	w := newRowWriter(tx, s)
	for c := range changes {
		if err := w.write(c); err != nil {
			return err
		}
	}
	return w.countLive(tx)
}

// countLive ends the writer's work.
func (w rowWriter) countLive(tx *bolt.Tx) error {
	live := tx.Bucket([]byte(liveBucket))
	for log, n := range w.live {
		key := changedKey(log, nil)
		if stored := live.Get(key); stored != nil {
			was, _, err := splitStored(key, stored)
			if err != nil {
				return err
			}
			n += int64(was)
		}
		err := live.Delete(key)
		if err == nil && n > 0 {
			err = live.Put(key, withChecksum(key, numbered(uint64(n), 0)))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (w rowWriter) write(c *change) error {
	heft := weight(c.Row)
	if stored := w.rows.Get(c.Key); stored != nil {
		old, number, err := parseStored(c.Key, stored)
		if err != nil {
			return err
		}
		if err := w.changed.Delete(changedKey(number, c.Key)); err != nil {
			return err
		}
		w.count(old, -1)
		heft = max(heft, weight(old)) // so that deleting much leads to a new base
	}
	return w.put(c, heft)
}

// put makes a change whose old row, if it has one, is no longer counted.
func (w rowWriter) put(c *change, heft int64) (err error) {
	if c.gone {
		err = w.rows.Delete(c.Key)
	} else {
		w.count(c.Row, 1)
		err = w.rows.Put(c.Key, withChecksum(c.Key, appendBody(numbered(c.number, int(weight(c.Row))+8), c.Row)))
	}
	if err != nil || c.number == 0 {
		return err
	}
	key, noted := changedKey(c.number, c.Key), numbered(uint64(heft), 1)
	if c.gone {
		noted = append(noted, 1)
	}
	return w.changed.Put(key, withChecksum(key, noted))
}

func (w rowWriter) count(r table.Row, sign int64) {
	w.state.Rows += sign * weight(r)
	for _, c := range r.Chunks {
		w.live[c.Log] += sign * int64(c.Stored)
	}
}

// errEnough ends a walk.
var errEnough = errors.New("enough")

// walk calls f with the number and the rest of each value of a bucket of the file, from a key on.
func (l *local) walk(bucket string, from []byte, f func(v *view, key []byte, number uint64, rest []byte) error) error {
	v, err := l.view(nil)
	if err != nil {
		return err
	}
	defer v.close()
	err = l.guard(func() error {
		c := v.tx.Bucket([]byte(bucket)).Cursor()
		for key, stored := c.Seek(from); key != nil; key, stored = c.Next() {
			number, rest, err := splitStored(key, stored)
			if err == nil {
				err = f(v, key, number, rest)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
	if err == errEnough {
		return nil
	}
	return err
}

// live returns how many stored bytes the saved rows name in each log.
func (l *local) live() (map[uint64]int64, error) {
	all := map[uint64]int64{}
	return all, l.walk(liveBucket, nil, func(_ *view, key []byte, n uint64, _ []byte) error {
		all[binary.BigEndian.Uint64(key)] = int64(n)
		return nil
	})
}

// changedWeight returns the weight of the saved changes after a transaction.
func (l *local) changedWeight(after uint64) (sum int64, err error) {
	err = l.walk(changedBucket, changedKey(after+1, nil), func(_ *view, _ []byte, n uint64, _ []byte) error {
		sum += int64(n)
		return nil
	})
	return sum, err
}

// dropChanged shortens the index of changes once a committed base has those up to a number.
func (l *local) dropChanged(base uint64) error {
	for more := base > l.saved.Load().Base; more; {
		err := l.update(func(tx *bolt.Tx, s *saved) error {
			changed := tx.Bucket([]byte(changedBucket))
			var keys [][]byte
			c := changed.Cursor()
			for key, _ := c.First(); key != nil && binary.BigEndian.Uint64(key) <= base && len(keys) < 1<<15; key, _ = c.Next() {
				keys = append(keys, bytes.Clone(key))
			}
			for _, key := range keys {
				if err := changed.Delete(key); err != nil {
					return err
				}
			}
			s.Base, more = max(s.Base, base), len(keys) == 1<<15
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}
