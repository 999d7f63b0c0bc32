package dblog

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"iter"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"holdfast/internal/errkind"
)

// ErrBroken says that the records between a base and a second are not all there.
var ErrBroken = errkind.New(errkind.Lost, "the log is broken between its base and that second")

// How far the reading of a chain runs ahead.
const (
	recordsAhead = 64
	bytesAhead   = 64 << 20
)

// Log is the part of a log from a base to a second.
type Log struct {
	Files   []string // in order
	Records int
	Bytes   int64
}

// Verify reads the chain from the point back to its base. A hole is ErrBroken.
func (p Point) Verify(ctx context.Context, a Archive) (Log, error) {
	return p.walk(ctx, a, func(Position, []byte) error { return nil })
}

// WithBase returns the point with the newest base of its chain that is still there. Keep rules delete most bases long
// before the log. Found is false if the chain names no such base.
func (p Point) WithBase(ctx context.Context, a Archive, isThere func(Base) bool) (_ Point, found bool, _ error) {
	for r, err := range p.chain(ctx, a) {
		if errors.Is(err, ErrBroken) { // its start has expired
			break
		}
		if err != nil {
			return p, false, err
		}
		if len(r.Marks) > 0 && isThere(r.Base) {
			p.Base = r.Base
			return p, true, nil
		}
	}
	return p, false, nil
}

// walk passes the bytes between the base and the point to use, the last first. Each comes from a verified record.
//
// SPEC: A reader MUST follow the hashes from the chosen record back to the start of its base's first file.
func (p Point) walk(ctx context.Context, a Archive, use func(Position, []byte) error) (Log, error) {
	var log Log
	first := Position{File: p.Base.FirstFile}
	for r, err := range p.chain(ctx, a) {
		if err != nil {
			return Log{}, err
		}
		log.Records++
		for at, data := range r.between(first, p.End) {
			if err := use(at, data); err != nil {
				return Log{}, err
			}
			log.Files = appendNew(log.Files, at.File)
			log.Bytes += int64(len(data))
		}
		if r.Start.Compare(first) <= 0 {
			slices.Reverse(log.Files)
			return log, nil
		}
	}
	return Log{}, fmt.Errorf("%w: no record has the start of %s", ErrBroken, first.File)
}

func appendNew(files []string, file string) []string {
	if len(files) > 0 && files[len(files)-1] == file {
		return files
	}
	return append(files, file)
}

// between yields a record's bytes from the start of a file up to a position, the last piece first.
func (r Record) between(first, end Position) iter.Seq2[Position, []byte] {
	return func(yield func(Position, []byte) bool) {
		rest := r.Data
		for _, piece := range slices.Backward(r.Pieces) {
			split := int64(len(rest)) - piece.Length
			data := rest[split:]
			rest = rest[:split]
			if piece.At.Compare(first) < 0 || piece.At.Compare(end) >= 0 {
				continue
			}
			if piece.At.File == end.File {
				data = data[:min(piece.Length, end.Offset-piece.At.Offset)]
			}
			if !yield(piece.At, data) {
				return
			}
		}
	}
}

// chain yields the point's record and its predecessors, until one has none.
func (p Point) chain(ctx context.Context, a Archive) iter.Seq2[Record, error] {
	return func(yield func(Record, error) bool) {
		r := p.record
		if !yield(r, nil) || r.Prev.isZero() {
			return
		}
		for f := range fetchBackward(ctx, a, p.arrived, hostTag(p.Host)) {
			wanted, _ := parseKey(r.Prev.Key)
			isWanted := f.Key == r.Prev.Key
			switch {
			case f.isListing, isWanted && f.err != nil:
				yield(Record{}, f.err)
				return
			case f.At.Add(horizon).Unix() < wanted.first:
				yield(Record{}, missing(r.Prev))
				return
			case !r.Prev.names(f.Key, f.hash): // a fork, or a forgery
				continue
			}
			prev, err := predecessor(r, f)
			if !yield(prev, err) || err != nil || prev.Prev.isZero() {
				return
			}
			r = prev
		}
		if err := ctx.Err(); err != nil {
			yield(Record{}, err)
			return
		}
		yield(Record{}, missing(r.Prev))
	}
}

func missing(l Link) error { return fmt.Errorf("%w: the record %s is missing", ErrBroken, l.Key) }

func predecessor(r Record, f *fetched) (Record, error) {
	prev, err := Decode(f.Key, f.body)
	if err != nil {
		return Record{}, fmt.Errorf("%w: the record %s: %w", ErrBroken, f.Key, err)
	}
	if prev.Server != r.Server || prev.End() != r.Start {
		return Record{}, fmt.Errorf("%w: the record %s does not end where the next begins", ErrBroken, f.Key)
	}
	return prev, nil
}

// fetched is an arrival with its content, once ready is closed.
type fetched struct {
	Arrival
	ready     chan struct{}
	body      []byte
	hash      [sha256.Size]byte
	err       error
	isListing bool // the error is that of the listing, and ends it
}

// fetchBackward yields a host's records that have arrived up to a time, the newest first, and reads ahead.
func fetchBackward(ctx context.Context, a Archive, upTo time.Time, host string) iter.Seq[*fetched] {
	return func(yield func(*fetched) bool) {
		ctx, cancel := context.WithCancel(ctx)
		var workers sync.WaitGroup
		defer workers.Wait()
		defer cancel()

		memory := semaphore.NewWeighted(bytesAhead)
		queue := make(chan *fetched, recordsAhead)
		workers.Go(func() {
			defer close(queue)
			for arrival, err := range backward(ctx, a, upTo.Add(time.Nanosecond)) {
				f := &fetched{Arrival: arrival, ready: make(chan struct{}), err: err, isListing: err != nil}
				if !f.isListing && !f.mayBeOf(host) {
					continue
				}
				if memory.Acquire(ctx, f.Size) != nil {
					return
				}
				select {
				case queue <- f:
					workers.Go(func() { f.fetch(ctx) })
				case <-ctx.Done():
					return
				}
			}
		})
		for f := range queue {
			<-f.ready
			if !yield(f) {
				return
			}
			memory.Release(f.Size)
		}
	}
}

func (f *fetched) mayBeOf(host string) bool {
	l, isKey := parseKey(f.Key)
	return isKey && l.host == host && f.Size <= MaxRecord
}

func (f *fetched) fetch(ctx context.Context) {
	defer close(f.ready)
	if f.isListing {
		return
	}
	body, err := f.Read(ctx)
	if err != nil {
		f.err = fmt.Errorf("read the record %s: %w", f.Key, err)
		return
	}
	f.body = body
	f.hash = sha256.Sum256(body)
}
