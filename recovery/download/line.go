package download

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"
	"golang.org/x/time/rate"

	"holdfast/internal/ident"
	"holdfast/internal/system/memory"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
)

const (
	atOnce   = 32       // requests
	inMemory = 96 << 20 // bytes of all versions that are being downloaded or verified
	step     = 64 << 10 // bytes that are read at a time
	attempts = 3        // for a version whose transfer breaks off
)

func lineRoom() int64 { return memory.Pick[int64](17<<20, 51<<20, inMemory) }

// line reads versions within the limits of memory and bandwidth.
type line struct {
	store    remote.Store
	memory   *semaphore.Weighted
	limiter  *rate.Limiter
	received atomic.Int64
}

func (l *line) open(store remote.Store, bytesPerSecond int64) {
	l.store, l.memory, l.limiter = store, semaphore.NewWeighted(lineRoom()), rate.NewLimiter(rate.Inf, step)
	if bytesPerSecond > 0 {
		l.limiter.SetLimit(rate.Limit(bytesPerSecond))
	}
}

// with calls use with the content of a version, unless that is gone or shorter than the listing said.
func (l *line) with(ctx context.Context, name string, v version, use func([]byte) error) error {
	weight := min(v.size, lineRoom())
	if err := l.memory.Acquire(ctx, weight); err != nil {
		return err
	}
	defer l.memory.Release(weight)
	content := make([]byte, v.size)
	switch err := l.read(ctx, remote.Version{Name: name, ID: v.id, Size: v.size}, 0, remote.ToEnd, content); {
	case errors.Is(err, remote.ErrNotFound):
		return nil
	case err != nil:
		return fmt.Errorf("download from the copy: %w", err)
	}
	return use(content)
}

// hurriedIfSpared returns the context in which an object is read. One whose spare can replace all of it is not waited for.
func (c *Copy) hurriedIfSpared(ctx context.Context, vault ident.CID, o layout.Object, size int64) context.Context {
	if o.Spare || !c.of(vault).hasFullSpare(o, size) {
		return ctx
	}
	return remote.InHaste(ctx)
}

// warnOfGaps returns a function that warns of the first part that the copy cannot read.
func warnOfGaps(warn func(format string, args ...any)) func(cause error) {
	var once sync.Once
	return func(cause error) {
		once.Do(func() {
			warn("a part of the copy is set aside, and the rest is read: %v; if files are missing at the end, the same command tries that part again", cause)
		})
	}
}

// isOfCopy reports whether a read has failed for a reason that is not its object's. A refusal may be of one version alone.
func isOfCopy(err error) bool { return remote.IsGeneral(err) && !errors.Is(err, remote.ErrRefused) }

var errBrokenOff = errors.New("the transfer broke off")

// read fills dst from an offset of a version on.
func (l *line) read(ctx context.Context, v remote.Version, offset, length int64, dst []byte) (err error) {
	for range attempts {
		if err = l.readOnce(ctx, v, offset, length, dst); !errors.Is(err, errBrokenOff) {
			break
		}
	}
	return err
}

func (l *line) readOnce(ctx context.Context, v remote.Version, offset, length int64, dst []byte) error {
	r, err := l.store.Get(ctx, v, offset, length)
	if err != nil {
		return err
	}
	defer r.Close()
	for len(dst) > 0 {
		n, err := r.Read(dst[:min(len(dst), step)])
		dst = dst[n:]
		l.received.Add(int64(n))
		switch {
		case err == io.EOF && len(dst) > 0:
			return remote.ErrNotFound
		case err != nil && err != io.EOF:
			return fmt.Errorf("%w: %w", errBrokenOff, err)
		}
		if err := l.limiter.WaitN(ctx, n); err != nil {
			return err
		}
	}
	return nil
}

// forAll calls f for many items at once, and ends at the first error.
func forAll[T any](ctx context.Context, items []T, f func(context.Context, T) error) error {
	group, running := errgroup.WithContext(ctx)
	group.SetLimit(atOnce)
	for _, item := range items {
		if running.Err() != nil {
			break
		}
		group.Go(func() error { return f(running, item) })
	}
	if err := group.Wait(); err != nil {
		return err
	}
	return context.Cause(ctx)
}
