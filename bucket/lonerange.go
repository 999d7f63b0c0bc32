package bucket

import (
	"context"

	"holdfast/bucket/table"
	"holdfast/internal/fan"
)

// mostPartsRead is how many chunks a range may touch and still be read in parts. More are small, and best fetched together.
const mostPartsRead = 2

// Alone returns the same short range for a reader that needs nothing around it. Its chunks may then be read only in part.
func (s Span) Alone() Span {
	s.alone = true
	return s
}

// read calls f with the range's share of each of its leading chunks. F advances the range.
func (s *Span) read(ctx context.Context, r table.Reader, chunks []table.Chunk, f func(share []byte) error) error {
	if p, can := r.(table.PartReader); can && s.alone && len(chunks) <= mostPartsRead {
		return s.readParts(ctx, p, chunks, f)
	}
	return r.Read(ctx, chunks, func(_ int, plain []byte) error {
		return f(plain[s.skip:min(int64(len(plain)), s.skip+s.length)])
	})
}

func (s *Span) readParts(ctx context.Context, r table.PartReader, chunks []table.Chunk, f func(share []byte) error) error {
	type share struct {
		chunk    table.Chunk
		from, to uint32
		plain    []byte
	}
	var shares []*share
	from := s.skip
	for _, c := range chunks {
		shares = append(shares, &share{chunk: c, from: uint32(max(from, 0)), to: uint32(min(from+s.length, int64(c.Size)))})
		from -= int64(c.Size)
	}
	failures := fan.Map(shares, fan.All, func(x *share) (err error) {
		x.plain, err = r.ReadPart(ctx, x.chunk, x.from, x.to)
		return err
	})
	for i, err := range failures {
		if err == nil {
			err = f(shares[i].plain)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
