package remote

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"holdfast/internal/system/diskfault"
)

// blockSize is the least that is given up for one read error.
const blockSize = 4 << 10

// PastBadBlocks returns a Store that reads zeros for the blocks that a disk or a server cannot read, so that parity can
// rebuild them, and the rest is not lost with them. Its Get also needs a version's Size. The caller verifies all that it reads.
// Note is told of each gap, and may be nil.
func PastBadBlocks(s Store, note func(cause error)) Store { return rescuing{s, note} }

type rescuing struct {
	Store
	note func(error)
}

func (s rescuing) Get(ctx context.Context, v Version, offset, length int64) (io.ReadCloser, error) {
	r := &rescued{at: offset, end: offset + length, span: blockSize, note: s.note}
	if length == ToEnd {
		r.end = v.Size
	}
	r.open = func(from, to int64) (io.ReadCloser, error) { return s.Store.Get(ctx, v, from, to-from) }
	switch whole, err := s.Store.Get(ctx, v, offset, length); {
	case err == nil:
		r.part, r.partEnd, r.span = whole, r.end, r.end
	case !isBadBlock(err):
		return nil, err
	case !errors.Is(err, ErrUnreadable): // the disk cannot even open the file
		return nil, fmt.Errorf("%w: %w", ErrNotFound, err)
	}
	return r, nil
}

// isBadBlock is false for a server or a share that does not answer.
func isBadBlock(err error) bool {
	var failed *fs.PathError
	if !errors.As(err, &failed) {
		return errors.Is(err, ErrUnreadable)
	}
	return diskfault.Of(err) == diskfault.Failing
}

// rescued reads a range in parts. After an error, the next part is one block, so that another error names that block.
// The parts then double again.
type rescued struct {
	open    func(from, to int64) (io.ReadCloser, error)
	note    func(error)
	at, end int64
	gapEnd  int64 // the bytes before it are read as zeros

	part    io.ReadCloser // nil between two
	partEnd int64
	span    int64 // the size of the present or the next part
}

func (r *rescued) Read(p []byte) (n int, err error) {
	for n == 0 && err == nil && len(p) > 0 {
		switch {
		case r.at >= r.end:
			return 0, io.EOF
		case r.at < r.gapEnd:
			n = int(min(int64(len(p)), r.gapEnd-r.at))
			clear(p[:n])
		default:
			n, err = r.readPart(p)
		}
		r.at += int64(n)
		if isBadBlock(err) {
			err = r.stepOver(err)
		}
	}
	return n, err
}

func (r *rescued) readPart(p []byte) (int, error) {
	if r.part == nil {
		r.partEnd = min(r.at-r.at%blockSize+r.span, r.end)
		part, err := r.open(r.at, r.partEnd)
		if err != nil {
			return 0, err
		}
		r.part = part
	}
	n, err := r.part.Read(p)
	if r.at+int64(n) < r.partEnd {
		return n, err
	}
	r.span *= 2
	return n, r.Close()
}

// stepOver is called when a part has failed.
func (r *rescued) stepOver(cause error) (err error) {
	r.Close()
	if r.span > blockSize {
		r.span = blockSize
		return nil
	}
	if r.note != nil {
		r.note(cause)
	}
	if !errors.Is(cause, ErrUnreadable) { // a disk's bad blocks are scattered, so a search would pass over good ones
		r.gapEnd = min(r.at-r.at%blockSize+blockSize, r.end)
		return nil
	}
	r.gapEnd, err = r.findGapEnd()
	return err
}

// findGapEnd tries blocks at doubling distances, and then bisects. A server loses about a MiB with each bad bit.
func (r *rescued) findGapEnd() (int64, error) {
	bad, good := r.at/blockSize, (r.end+blockSize-1)/blockSize
	for step := int64(1); good-bad > 1; step *= 2 {
		step = min(step, (good-bad)/2)
		switch err := r.try(bad + step); {
		case err == nil:
			good = bad + step
		case isBadBlock(err):
			bad += step
		default:
			return 0, err
		}
	}
	return min(good*blockSize, r.end), nil
}

func (r *rescued) try(block int64) error {
	content, err := r.open(block*blockSize, min((block+1)*blockSize, r.end))
	if err != nil {
		return err
	}
	defer content.Close()
	_, err = io.Copy(io.Discard, content)
	return err
}

// Close closes the present part.
func (r *rescued) Close() error {
	part := r.part
	if part == nil {
		return nil
	}
	r.part = nil
	return part.Close()
}
