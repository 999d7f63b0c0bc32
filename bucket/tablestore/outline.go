package tablestore

import (
	"bytes"
	"encoding/binary"
	"slices"
	"sync"

	bolt "go.etcd.io/bbolt"

	"holdfast/bucket/journal"
	"holdfast/internal/wire"
)

// This file holds how the local copy notes which keys the recent records change. shortcut.go uses the notes.

const (
	passageSize     = 256 << 10 // bytes of a log's row, from which a passage ends
	passageKeys     = 1 << 13   // changes, likewise
	passagePrefixes = 128
	longestPrefix   = 128 // bytes
	outlinedLogs    = 512 // the newest ones
)

// passage describes consecutive records of one log.
type passage struct {
	From     journal.Position `cbor:"from"`
	Last     journal.Position `cbor:"last"` // the start of its last record
	End      journal.Position `cbor:"end"`
	Time     int64            `cbor:"time"`               // none of its transactions is later
	Prefixes [][]byte         `cbor:"prefixes,omitempty"` // each key that it changes begins with one
}

// outline gathers passages until the local file takes them. It is safe for concurrent use.
type outline struct {
	mu      sync.Mutex
	current passage // zero before its first record
	ended   []passage
}

// add takes in the record that has led from a position to a state.
func (o *outline) add(from journal.Position, to mark, changes []*change) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if from.Log != to.At.Log {
		from = from.NextLog()
	}
	p := &o.current
	if p.End != from {
		o.endPassage()
		p.From = from
	}
	p.Last, p.End, p.Time = from, to.At, to.Time
	for _, c := range changes {
		p.Prefixes = append(p.Prefixes, c.Key[:min(len(c.Key), longestPrefix)])
	}
	if p.End.Offset-p.From.Offset >= passageSize || len(p.Prefixes) >= passageKeys {
		o.endPassage()
	}
}

func (o *outline) endPassage() {
	if o.current.End.Offset > 0 {
		o.ended = append(o.ended, o.current)
	}
	o.current = passage{}
}

func (o *outline) hasEnded() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.ended) > 0
}

func (o *outline) takeEnded() (ended []passage) {
	o.mu.Lock()
	defer o.mu.Unlock()
	ended, o.ended = o.ended, nil
	return ended
}

// writeTo moves the passages that have ended into the file. If that fails, readers replay their records.
func (o *outline) writeTo(tx *bolt.Tx) error {
	b := tx.Bucket([]byte(outlineBucket))
	for _, p := range o.takeEnded() {
		p.Prefixes = cover(p.Prefixes)
		key := passageKey(p.From)
		if err := b.Put(key, withChecksum(key, append(numbered(0, 0), wire.MustEncode(p)...))); err != nil {
			return err
		}
		if err := dropPassages(b, p.From.Log-min(p.From.Log, outlinedLogs)); err != nil {
			return err
		}
	}
	return nil
}

// dropPassages removes those of the logs below a number.
func dropPassages(b *bolt.Bucket, below uint64) error {
	c := b.Cursor()
	for key, _ := c.First(); key != nil && binary.BigEndian.Uint64(key) < below; key, _ = c.First() {
		if err := c.Delete(); err != nil {
			return err
		}
	}
	return nil
}

func passageKey(at journal.Position) []byte {
	return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(nil, at.Log), at.Offset)
}

// cover shortens keys to the greatest length at which few of them differ. It reuses the list.
func cover(keys [][]byte) [][]byte {
	slices.SortFunc(keys, bytes.Compare)
	keys = slices.CompactFunc(keys, bytes.Equal)
	if len(keys) <= passagePrefixes {
		return keys
	}
	shared := make([]int, len(keys)-1) // neighbours differ once they are longer than this
	for i := range shared {
		shared[i] = sharedLength(keys[i], keys[i+1])
	}
	slices.Sort(shared)
	for i, key := range keys {
		keys[i] = key[:min(len(key), shared[passagePrefixes-1])]
	}
	return slices.CompactFunc(keys, bytes.Equal)
}

// outlineReplayed is outline.add for a record that was read from the nodes. During a rebuild, which saves
// nothing else, it saves each passage at once: the keys keep their whole records in memory.
func (l *local) outlineReplayed(rec journal.Record, all []transaction) error {
	if l.scratch {
		return nil
	}
	var changes []*change
	for _, t := range all {
		changes = append(changes, t.changes...)
	}
	l.outline.add(rec.At, l.durable.Load().mark, changes)
	if l.usable() || !l.outline.hasEnded() {
		return nil
	}
	return l.update(func(tx *bolt.Tx, _ *saved) error { return l.outline.writeTo(tx) })
}

// forgetOutline removes all passages, which may have the keys of erased rows.
func (l *local) forgetOutline() error {
	return l.update(func(tx *bolt.Tx, _ *saved) error {
		l.outline.mu.Lock()
		l.outline.current, l.outline.ended = passage{}, nil
		l.outline.mu.Unlock()
		if err := tx.DeleteBucket([]byte(outlineBucket)); err != nil {
			return err
		}
		_, err := tx.CreateBucket([]byte(outlineBucket))
		return err
	})
}
