package remote

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"runtime"
	"syscall"
)

// blockSize is how much is given up for one read error.
const blockSize = 4 << 10

// PastBadBlocks returns a Store that reads zeros for the blocks that a disk cannot read, so that parity can rebuild them.
// Its Get also needs a version's Size. The caller verifies all that it reads.
func PastBadBlocks(s Store) Store { return rescuing{s} }

type rescuing struct{ Store }

func (s rescuing) Get(ctx context.Context, v Version, offset, length int64) (io.ReadCloser, error) {
	r, err := s.Store.Get(ctx, v, offset, length)
	if isBadBlock(err) {
		return nil, fmt.Errorf("%w: %w", ErrNotFound, err)
	}
	if err != nil {
		return nil, err
	}
	end := offset + length
	if length == ToEnd {
		end = v.Size
	}
	reopen := func(at int64) (io.ReadCloser, error) { return s.Store.Get(ctx, v, at, end-at) }
	return &rescued{ReadCloser: r, reopen: reopen, at: offset, end: end}, nil
}

// isBadBlock is false for a bucket, and for a share that does not answer.
func isBadBlock(err error) bool {
	const badMessage, windowsCRC = syscall.EBADMSG, syscall.Errno(23) // what file systems with checksums report
	var failed *fs.PathError
	return errors.As(err, &failed) && (errors.Is(err, syscall.EIO) || errors.Is(err, badMessage) || runtime.GOOS == "windows" && errors.Is(err, windowsCRC))
}

// rescued is a range of a file. After its first error it is read block by block, so that an error names its block.
type rescued struct {
	io.ReadCloser
	reopen    func(at int64) (io.ReadCloser, error)
	at, end   int64
	hasFailed bool
}

func (r *rescued) Read(p []byte) (n int, err error) {
	if !r.hasFailed {
		n, err = r.ReadCloser.Read(p)
		if r.at, r.hasFailed = r.at+int64(n), isBadBlock(err); r.hasFailed {
			err = nil
		}
		return n, err
	}
	if r.at >= r.end {
		return 0, io.EOF
	}
	p = p[:min(int64(len(p)), blockSize-r.at%blockSize, r.end-r.at)]
	block, err := r.reopen(r.at)
	if err == nil {
		defer block.Close()
		n, err = io.ReadFull(block, p)
	}
	if isBadBlock(err) {
		clear(p[n:])
		n, err = len(p), nil
	}
	r.at += int64(n)
	return n, err
}
