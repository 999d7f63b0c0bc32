package bucket

import (
	"context"
	"fmt"
	"io"
	"math"

	"holdfast/bucket/table"
)

// spanChunks is how many chunks of an object in parts are looked up at a time.
const spanChunks = 4096

// Span is a range of an object's content. It stays valid after the view that made it.
type Span struct {
	object         *Object
	offset, length int64
	chunks         []table.Chunk // those of the range's beginning
	skip           int64         // bytes of the first chunk that precede the range
	before, after  table.Chunk   // the chunk of the byte before the range, and the one behind chunks; zero if not known
	alone          bool          // see Alone
}

// Span looks up a range that lies within the object. Its first 4 GiB can be read even if the object is then deleted.
func (b *Bucket) Span(o *Object, offset, length int64) (Span, error) {
	s := Span{object: o, offset: offset, length: length}
	return s, s.load(b, spanChunks)
}

// load finds the chunks of the range, in whole parts, until it has limit of them.
func (s *Span) load(b *Bucket, limit int) error {
	o, end := s.object, s.offset+s.length
	if s.offset < 0 || s.length < 0 || end > o.Size {
		return fmt.Errorf("read %d bytes at %d of %q: it has %d", s.length, s.offset, o.Key, o.Size)
	}
	s.chunks, s.skip = o.Chunks, s.offset
	if o.inParts() {
		for x := range o.Extents() {
			if x.Offset+x.Size <= s.offset {
				s.skip -= x.Size
				continue
			}
			if x.Offset >= end || len(s.chunks) >= limit {
				break
			}
			row, found, err := b.view.Get(b.partKey(o.upload, x.Number))
			if err != nil {
				return err
			}
			// A rewind can bring the upload back, and the part can then be replaced.
			if !found || sizeOf(row.Chunks) != x.Size {
				return ErrChanged
			}
			if s.chunks = append(s.chunks, row.Chunks...); len(s.chunks) > mostChunks {
				return fmt.Errorf("read %q: it has too many chunks: %w", o.Key, ErrFormat)
			}
		}
	}
	s.trim()
	if s.length > 0 && len(s.chunks) == 0 {
		return fmt.Errorf("read %q: its content is shorter than its size: %w", o.Key, ErrFormat)
	}
	return nil
}

// mostChunks bounds the memory for forged extents. The largest object has fewer.
const mostChunks = 1 << 24

// inParts reports whether the chunks have yet to be read from part rows.
func (o *Object) inParts() bool { return o.upload != "" && len(o.Chunks) == 0 }

func sizeOf(chunks []table.Chunk) (size int64) {
	for _, c := range chunks {
		size += int64(c.Size)
	}
	return size
}

// trim drops the chunks that lie outside the range.
func (s *Span) trim() {
	for len(s.chunks) > 0 && int64(s.chunks[0].Size) <= s.skip {
		s.skip -= int64(s.chunks[0].Size)
		s.before, s.chunks = s.chunks[0], s.chunks[1:]
	}
	if s.skip > 0 && len(s.chunks) > 0 {
		s.before = s.chunks[0]
	}
	n := 0
	for covered := -s.skip; n < len(s.chunks) && covered < s.length && s.length > 0; n++ {
		covered += int64(s.chunks[n].Size)
	}
	if n < len(s.chunks) {
		s.after = s.chunks[n]
	}
	s.chunks = s.chunks[:n:n]
}

// Len returns the length of the range.
func (s Span) Len() int64 { return s.length }

// ReadAhead has the chunk behind the range fetched, if the range seems to go on from an earlier one. It is called before Send.
func (s Span) ReadAhead(r table.Reader) {
	if p, can := r.(table.Prefetcher); can && s.before.Size > 0 && s.after.Size > 0 {
		p.Prefetch(s.before, s.after)
	}
}

// Send writes the range to w.
func (s Span) Send(ctx context.Context, r table.Reader, w io.Writer) error {
	return s.SendSome(ctx, r, w, s.length)
}

// SendSome writes the range to w up to the end of the chunk that reaches limit bytes, and reads no later chunk.
// The range loses what was given to w, even if w failed.
func (s *Span) SendSome(ctx context.Context, r table.Reader, w io.Writer, limit int64) error {
	return s.each(ctx, r, limit, func(piece []byte, _ bool) error {
		_, err := w.Write(piece)
		return err
	})
}

// each calls f with the range's share of each chunk until it has given limit bytes, and says whether that is the whole chunk.
func (s *Span) each(ctx context.Context, r table.Reader, limit int64, f func(piece []byte, whole bool) error) error {
	for end := s.offset + min(limit, s.length); s.offset < end; {
		if len(s.chunks) == 0 {
			if err := s.reload(ctx, r); err != nil {
				return err
			}
		}
		turn := Span{chunks: s.chunks, skip: s.skip, length: end - s.offset}
		turn.trim()
		err := s.read(ctx, r, turn.chunks, func(piece []byte) error {
			whole := len(piece) == int(s.chunks[0].Size)
			s.chunks, s.skip, s.offset, s.length = s.chunks[1:], 0, s.offset+int64(len(piece)), s.length-int64(len(piece))
			return f(piece, whole)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *Span) reload(ctx context.Context, r table.Reader) error {
	if !s.object.inParts() {
		return s.load(nil, 0)
	}
	return r.View(ctx, func(v table.View) error {
		b, _, err := s.object.again(v)
		if err != nil {
			return err
		}
		return s.load(b, spanChunks)
	})
}

// again finds the version in another view, or returns ErrChanged.
func (o *Object) again(v table.View) (*Bucket, *Object, error) {
	b, err := Open(v, o.Bucket)
	if err != nil {
		return nil, nil, err
	}
	now, err := b.Object(o.Key, o.Version())
	if Missing(err) || err == nil && (now.sequence != o.sequence || now.Digest != o.Digest) {
		return nil, nil, ErrChanged
	}
	return b, now, err
}

// Read writes a range that lies within an object to w.
func Read(ctx context.Context, r table.Reader, o *Object, offset, length int64, w io.Writer) error {
	return Span{object: o, offset: offset, length: length}.Send(ctx, r, w)
}

// loadChunks fills in the Chunks of an object in parts.
func (b *Bucket) loadChunks(o *Object) error {
	s := Span{object: o, length: o.Size}
	err := s.load(b, math.MaxInt)
	o.Chunks = s.chunks
	return err
}
