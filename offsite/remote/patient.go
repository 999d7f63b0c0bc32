package remote

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"time"
)

// Provider is a storage behind a network, which tries each request once. Its methods are those of a Store, except
// that it lists in pages. An error that may pass by itself is a Setback, also from a reader that Get has returned.
type Provider interface {
	Put(ctx context.Context, name string, content []byte, lockUntil time.Time) (Version, error)
	Get(ctx context.Context, v Version, offset, length int64) (io.ReadCloser, error)
	// Page returns the first page of a listing if next is empty, and otherwise the one that an earlier page has named.
	Page(ctx context.Context, folder, next string) (Page, error)
	LockedUntil(ctx context.Context, v Version) (time.Time, error)
	Lock(ctx context.Context, v Version, until time.Time) error
	Delete(ctx context.Context, v Version) error
	io.Closer
}

// Page is a part of a listing.
type Page struct {
	Versions []Version
	Next     string // empty on the last page
}

// maxPages ends a listing that a provider never ends.
const maxPages = 1 << 18

// Patient returns a Store that repeats a request after a Setback, and continues a listing or a read where it broke off.
// When its patience ends, the error is ErrAway, or ErrUnreadable if other objects are served.
// An upload whose answer was lost may leave a second version.
func Patient(p Provider, o Options) Conn { return newPatient(p, newPatience(o)) }

func newPatient(once Provider, p *patience) *patient {
	return &patient{once, p, &controls{once: once, clock: p.clock, byFolder: map[string][]Version{}}}
}

type patient struct {
	once     Provider
	patience *patience
	controls *controls
}

func (p *patient) Close() error { return p.once.Close() }

func (p *patient) Put(ctx context.Context, name string, content []byte, lockUntil time.Time) (Version, error) {
	return insist(ctx, p.patience, func() (Version, error) { return p.once.Put(ctx, name, content, lockUntil) })
}

func (p *patient) LockedUntil(ctx context.Context, v Version) (time.Time, error) {
	return insist(ctx, p.patience, func() (time.Time, error) { return p.once.LockedUntil(ctx, v) })
}

func (p *patient) Lock(ctx context.Context, v Version, until time.Time) error {
	return p.patience.insist(ctx, func() error { return p.once.Lock(ctx, v, until) })
}

func (p *patient) Delete(ctx context.Context, v Version) error {
	return p.patience.insist(ctx, func() error { return p.once.Delete(ctx, v) })
}

func insist[T any](ctx context.Context, p *patience, request func() (T, error)) (result T, _ error) {
	err := p.insist(ctx, func() (err error) {
		result, err = request()
		return err
	})
	return result, err
}

func (p *patient) List(ctx context.Context, folder string) iter.Seq2[Version, error] {
	return func(yield func(Version, error) bool) {
		for next, seen := "", map[string]bool{}; ; {
			page, err := insist(ctx, p.patience, func() (Page, error) { return p.once.Page(ctx, folder, next) })
			if err == nil && (seen[page.Next] || len(seen) > maxPages) {
				err = fmt.Errorf("%w: its listing does not end", ErrAnswer)
			}
			if err != nil {
				yield(Version{}, err)
				return
			}
			for _, v := range page.Versions {
				if !yield(v, nil) {
					return
				}
			}
			if page.Next == "" {
				return
			}
			next, seen[page.Next] = page.Next, true
		}
	}
}

func (p *patient) Get(ctx context.Context, v Version, offset, length int64) (io.ReadCloser, error) {
	r := &resumed{
		offset: offset, left: length,
		open: func(offset, length int64) (io.ReadCloser, error) {
			s := suspect{controls: p.controls, version: v, offset: offset}
			return insist(ctx, p.patience, func() (io.ReadCloser, error) {
				content, err := p.begin(ctx, v, offset, length)
				return content, s.judge(ctx, err)
			})
		},
		rest: func() error { return p.patience.rest(ctx, firstDelay) },
	}
	if err := r.reopen(); err != nil {
		return nil, err
	}
	return r, nil
}

// begin opens a range and waits for its first byte, since only new bytes count as progress.
func (p *patient) begin(ctx context.Context, v Version, offset, length int64) (io.ReadCloser, error) {
	content, err := p.once.Get(ctx, v, offset, length)
	if err != nil {
		return nil, err
	}
	buffered := bufio.NewReader(content)
	if _, err := buffered.Peek(1); err != nil && err != io.EOF {
		content.Close()
		return nil, err
	}
	return struct {
		io.Reader
		io.Closer
	}{buffered, content}, nil
}

// resumed reads a range, and asks for the rest of it when the transfer breaks off.
type resumed struct {
	io.ReadCloser
	offset, left int64 // of the rest; left may be ToEnd
	failure      error // is final

	open func(offset, length int64) (io.ReadCloser, error)
	rest func() error
}

func (r *resumed) Read(p []byte) (int, error) {
	for r.failure == nil && r.left != 0 {
		n, err := r.ReadCloser.Read(p)
		r.advance(n)
		if !errors.As(err, new(Setback)) {
			return n, err
		}
		if n > 0 { // the next read meets the error again
			return n, nil
		}
		if r.failure = r.rest(); r.failure == nil {
			r.failure = r.reopen()
		}
	}
	if r.failure != nil {
		return 0, r.failure
	}
	return 0, io.EOF
}

func (r *resumed) advance(n int) {
	r.offset += int64(n)
	if r.left != ToEnd {
		r.left = max(0, r.left-int64(n))
	}
}

func (r *resumed) reopen() error {
	rest, err := r.open(r.offset, r.left)
	if err != nil {
		return err
	}
	if r.ReadCloser != nil {
		r.ReadCloser.Close()
	}
	r.ReadCloser = rest
	return nil
}
