package locked

import (
	"bytes"
	"encoding/binary"
	"slices"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/internal/ident"
)

// This file makes one temporary table of the rows of all holds.

// What the keys of that table begin with.
const (
	otherRows   = 'r' // then the length of the row's own key, that key, and the inverted number of its commit
	versionRows = 'v' // then the version's identity
)

// heldLog marks the log of a chunk that is read from the holds. The logs of a table are numbered from 1.
const heldLog = 1 << 63

// toggled returns chunks with the mark added or removed.
func toggled(chunks []table.Chunk) []table.Chunk {
	chunks = slices.Clone(chunks)
	for i := range chunks {
		chunks[i].Log ^= heldLog
	}
	return chunks
}

// record is a version as the first hold has it, with the strongest lock that any hold shows.
type record struct {
	*bucket.Object
	hold   ident.CID
	number uint32 // of that hold, among all in the order of their times
}

func versionKey(identity []byte) []byte { return append([]byte{versionRows}, identity...) }

func (r record) row() table.Row {
	value := slices.Concat(binary.BigEndian.AppendUint32(nil, r.number), r.hold.Bytes(), r.AsCurrent().Value)
	return table.Row{Key: versionKey(r.Identity()), Value: value, Chunks: r.Chunks}
}

func parseRecord(row table.Row) (r record, err error) {
	const start = 4 + ident.CIDSize
	r.number = binary.BigEndian.Uint32(row.Value)
	if r.hold, err = ident.CIDFromBytes(row.Value[4:start]); err == nil {
		r.Object, err = bucket.VersionIn(table.Row{Key: row.Key[1:], Value: row.Value[start:], Chunks: row.Chunks})
	}
	return r, err
}

// held returns the version with the settings and parts that its hold has.
func (r record) held(v table.View) (bucket.Held, error) {
	return bucket.HeldIn(asOf{v, r.number}, r.Object)
}

func otherKey(key []byte) []byte {
	return append(binary.BigEndian.AppendUint16([]byte{otherRows}, uint16(len(key))), key...)
}

// asOf gets the settings and parts of one hold, or of the last earlier one that has them. No later hold can replace them.
type asOf struct {
	table.View
	number uint32
}

func (v asOf) Get(key []byte) (table.Row, bool, error) {
	prefix := otherKey(key)
	for row, err := range v.Scan(binary.BigEndian.AppendUint32(slices.Clip(prefix), ^v.number)) {
		return table.Row{Key: key, Value: row.Value, Chunks: row.Chunks}, err == nil && bytes.HasPrefix(row.Key, prefix), err
	}
	return table.Row{}, false, nil
}

// gatherer is given the holds' rows, the oldest hold first.
type gatherer struct {
	now    time.Time
	hold   ident.CID
	number uint32
}

// choose is a tablestore.Choose.
//
// SPEC: The first hold that has a version decides its content, and a later one can only strengthen its lock.
func (g *gatherer) choose(chosen table.View, from tablestore.Commit, row table.Row) (none table.Row, err error) {
	if from.Entry != g.hold {
		g.hold, g.number = from.Entry, g.number+1
	}
	row.Chunks = toggled(row.Chunks)
	o, err := bucket.VersionIn(row)
	if err == nil && o == nil {
		row.Key = binary.BigEndian.AppendUint32(otherKey(row.Key), ^g.number)
		return row, nil
	}
	if err != nil || o.Marker || !o.Lock.Protects(g.now) {
		return none, err
	}
	r := record{o, g.hold, g.number}
	before, found, err := chosen.Get(versionKey(o.Identity()))
	if err == nil && found {
		if r, err = parseRecord(before); err == nil {
			r.Lock = r.Lock.With(o.Lock, g.now)
		}
	} else if err == nil {
		err = r.whole(chosen)
	}
	if err != nil {
		return none, err
	}
	return r.row(), nil
}

// whole fails unless the holds have all rows of a version.
func (r record) whole(chosen table.View) error {
	h, err := r.held(chosen)
	if err == nil {
		_, err = h.Content()
	}
	return err
}
