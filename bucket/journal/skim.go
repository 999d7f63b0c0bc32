package journal

import (
	"bytes"
	"context"
	"io"
	"slices"

	"holdfast/seal"
)

const (
	skimFrom  = 512 << 10 // a smaller section is fetched whole, with its neighbours
	skimAhead = 16 << 10  // of a row, after a large record; it doubles with each small one
)

// Skimmed is a record of a committed log whose section is fetched only as far as it is read.
type Skimmed struct {
	Header
	section io.ReaderAt
}

// Changes is Record.Changes.
func (s Skimmed) Changes(ids []seal.Identity, keys seal.Keys) ([]byte, error) {
	return s.changesIn(s.section, ids, keys)
}

// Skim is Follow for a reader that wants no content. The Source must have the verified data rows of committed logs.
func (c Chain) Skim(ctx context.Context, at Position, each func(Skimmed) error) (Position, error) {
	log := c.open(at.Log, skimAhead)
	for {
		h, ok := log.header(ctx, at.Offset, &at)
		if !ok && at.Offset > 0 {
			next := at.NextLog()
			log = c.open(next.Log, skimAhead)
			h, ok = log.header(ctx, 0, &next)
		}
		if !ok || ctx.Err() != nil {
			return at, ctx.Err()
		}
		section, err := log.skim(ctx, h)
		if err == nil {
			err = each(Skimmed{h, section})
		}
		if err != nil {
			return at, err
		}
		at = h.Next()
	}
}

type readerAt func(p []byte, offset int64) (int, error)

func (f readerAt) ReadAt(p []byte, offset int64) (int, error) { return f(p, offset) }

// skim returns the section of a record, and adapts how far rows are read ahead.
func (l *logReader) skim(ctx context.Context, h Header) (io.ReaderAt, error) {
	for _, w := range l.windows {
		if w.ahead = min(2*w.ahead, readAhead); h.Sealed >= skimFrom {
			w.ahead = skimAhead
		}
	}
	if h.Sealed < skimFrom {
		r, ok := l.record(ctx, h.At.Offset, &h.At)
		if !ok {
			return nil, ErrUnreadable
		}
		sealed, err := r.Section()
		return bytes.NewReader(sealed), err
	}
	start, size := int64(h.At.Offset)+headerSize(h.Code), h.Code.RowSize(int64(h.Sealed))
	var from, next int64 // the reads since the last jump
	return readerAt(func(p []byte, offset int64) (n int, _ error) {
		if offset < from || offset > next {
			from = offset
		}
		next = offset + int64(len(p))
		for n < len(p) {
			row, within := (offset+int64(n))/size, (offset+int64(n))%size
			var piece []byte
			if i := slices.IndexFunc(l.windows, func(w *window) bool { return w.Verified && int64(w.Index) == row }); i >= 0 {
				piece = l.windows[i].getAhead(ctx, start+within, min(int64(len(p)-n), size-within), min(2*(offset-from), size-within))
			}
			if piece == nil {
				return n, ErrUnreadable
			}
			n += copy(p[n:], piece)
		}
		return n, nil
	}), nil
}

// getAhead is get that may fetch more this once. So the long directory and changes of a bulk load take few round trips.
func (w *window) getAhead(ctx context.Context, offset, size, ahead int64) []byte {
	usual := w.ahead
	defer func() { w.ahead = usual }()
	w.ahead = max(usual, ahead)
	return w.get(ctx, offset, size)
}
