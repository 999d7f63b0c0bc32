package journal

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
)

// readAhead is how much of a row is fetched at once while a chain is followed.
const readAhead = 2 << 20

// ErrUnreadable says that fewer than k good rows of a record were found.
var ErrUnreadable = errors.New("too few rows can be read")

// Chain reads the records of one epoch, and those in committed segments.
type Chain struct {
	Vault  ident.CID
	Lane   ident.PublicKey
	Epoch  uint64
	Source Source

	// Shortcut, unless it is nil, returns the start of a later record if Follow may pass over all before that one,
	// and otherwise its argument. Follow goes there only if the Source has the record, whose header commits to all earlier ones.
	Shortcut func(at Position) Position
}

// Follow calls each for every record from a position on, for as long as k rows verify, and returns the position
// behind the last. A row that cannot be read counts as missing. The error is that of each or of ctx.
func (c Chain) Follow(ctx context.Context, at Position, each func(Record) error) (Position, error) {
	log := c.open(at.Log, readAhead)
	for {
		var r Record
		var ok bool
		if log, r, ok = log.leap(ctx, at); !ok {
			r, ok = log.record(ctx, at.Offset, &at)
		}
		if !ok && at.Offset > 0 {
			next := at.NextLog()
			log = c.open(next.Log, readAhead)
			r, ok = log.record(ctx, 0, &next)
		}
		if !ok || ctx.Err() != nil {
			return at, ctx.Err()
		}
		if err := each(r); err != nil {
			return at, err
		}
		at = r.Next()
	}
}

// Record reads the record at an offset of a log.
func (c Chain) Record(ctx context.Context, log uint64, offset uint32) (Record, error) {
	r, ok := c.open(log, 0).record(ctx, offset, nil)
	if !ok {
		return r, errors.Join(ctx.Err(), fmt.Errorf("read the record at %d in log %d: %w", offset, log, ErrUnreadable))
	}
	return r, nil
}

// logReader reads the records of one log in ascending order.
type logReader struct {
	Chain
	number  uint64
	windows []*window // in the order in which they are tried
}

func (c Chain) open(log uint64, ahead int64) *logReader {
	l := &logReader{Chain: c, number: log}
	for _, row := range preferred(c.Source.Rows(log), 0) {
		l.windows = append(l.windows, &window{Row: row, ahead: ahead})
	}
	return l
}

// leap reads the record that the Shortcut leads to, if there is one. It returns the reader to go on with.
func (l *logReader) leap(ctx context.Context, at Position) (*logReader, Record, bool) {
	if l.Shortcut == nil {
		return l, Record{}, false
	}
	to, there := l.Shortcut(at), l
	if to == at {
		return l, Record{}, false
	}
	if to.Log != l.number {
		there = l.open(to.Log, readAhead)
	}
	if r, ok := there.record(ctx, to.Offset, &to); ok {
		return there, r, true
	}
	l.Shortcut = nil // it is of another chain, so the rest of this log does without it
	return l, Record{}, false
}

// record reads the record at an offset. If follows is given, its header must name that position.
func (l *logReader) record(ctx context.Context, offset uint32, follows *Position) (Record, bool) {
	h, ok := l.header(ctx, offset, follows)
	if !ok {
		return Record{}, false
	}
	r := Record{h, make([][]byte, h.Code.N)}
	start, size := int64(offset)+headerSize(h.Code), h.Code.RowSize(int64(h.Sealed))
	untried := slices.Clone(l.windows)
	for missing := h.Code.K; missing > 0; {
		var round []*window
		untried = slices.DeleteFunc(untried, func(w *window) bool {
			if w.Index < 0 || w.Index >= h.Code.N || r.rows[w.Index] != nil {
				return true
			}
			take := len(round) < missing && !slices.ContainsFunc(round, func(o *window) bool { return o.Index == w.Index })
			if take {
				round = append(round, w)
			}
			return take
		})
		if round == nil {
			return Record{}, false
		}
		for i, p := range fan.Map(round, fan.All, func(w *window) []byte { return w.get(ctx, start, size) }) {
			if w := round[i]; p != nil && h.names(w.Index, p) {
				r.rows[w.Index] = p
				missing--
			} else if p != nil {
				l.demote(w)
			}
		}
	}
	return r, true
}

func (l *logReader) header(ctx context.Context, offset uint32, follows *Position) (Header, bool) {
	for _, w := range slices.Clone(l.windows) {
		p := w.get(ctx, int64(offset), min(maxHeader, w.Size-int64(offset)))
		if p == nil {
			continue
		}
		h, err := ParseHeader(p)
		if err == nil && h.At.Log == l.number && h.At.Offset == offset && (follows == nil || h.At == *follows) &&
			(w.Verified || h.Epoch == l.Epoch && h.signedBy(l.Lane, l.Vault)) {
			return h, true
		}
		l.demote(w)
	}
	return Header{}, false
}

// demote lets a row with wrong bytes be tried last. Its other records may be good.
func (l *logReader) demote(w *window) {
	w.Health.suspect()
	l.windows = append(slices.DeleteFunc(l.windows, func(o *window) bool { return o == w }), w)
}

// window has the part of a row that was fetched last.
type window struct {
	Row
	ahead  int64
	at     int64
	data   []byte
	failed bool
}

// get returns bytes of the row, or nil. They stay valid.
func (w *window) get(ctx context.Context, offset, size int64) []byte {
	if size <= 0 || offset+size > w.Size {
		return nil
	}
	end := w.at + int64(len(w.data))
	if offset < w.at || offset+size > end {
		if w.failed {
			return nil
		}
		var kept []byte
		if offset >= w.at && offset < end {
			kept = w.data[offset-w.at:]
		}
		from := offset + int64(len(kept))
		p, err := w.read(ctx, from, min(max(offset+size-from, w.ahead), w.Size-from))
		if w.failed = err != nil; w.failed {
			return nil
		}
		if w.at, w.data = offset, p; kept != nil {
			w.data = slices.Concat(kept, p)
		}
	}
	return w.data[offset-w.at:][:size:size]
}
