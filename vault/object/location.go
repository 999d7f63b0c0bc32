package object

import (
	"errors"
	"fmt"
	"slices"
	"sync"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/p2p/shardrpc"
)

// Location says how a segment is coded and who has its shards.
type Location struct {
	Descriptor erasure.Descriptor
	Nodes      []ident.PublicKey // shard i is at Nodes[i]; the zero key is nobody

	// Others returns, by shard, more nodes that may have it. They are asked only if the holders give too
	// few shards. May be nil.
	Others func() [][]ident.PublicKey

	// ByRanges says that traffic counts for more than round trips, so the segment is fetched whole only if ranges fail.
	ByRanges bool
}

// target is a segment that is to be read: a checked Location with its name.
type target struct {
	Location
	segment ident.CID
	row     int64 // length of a row
	ahead   bool  // it is fetched before it is needed

	bareIfNear bool // ranges of data rows on this machine come without proofs
}

// early returns the target for a fetch ahead.
func (t *target) early() *target {
	early := *t
	early.ahead = true
	return &early
}

func newTarget(segment ident.CID, l Location) (*target, error) {
	if err := l.Descriptor.Check(); err != nil {
		return nil, fmt.Errorf("locate segment %v: %w", segment, err)
	}
	return &target{Location: l, segment: segment, row: l.Descriptor.RowSize()}, nil
}

func (t *target) k() int { return int(t.Descriptor.K) }

func (t *target) n() int { return int(t.Descriptor.N) }

func (t *target) size() int64 { return int64(t.Descriptor.Size) }

// padded is the length of the k data rows.
func (t *target) padded() int64 { return t.row * int64(t.k()) }

func (t *target) ref(row int) shardrpc.Ref { return shardrpc.Ref{Segment: t.segment, Index: row} }

func (t *target) cid(row int) ident.CID { return t.Descriptor.Shards[row] }

// node returns who has a row; the zero key is nobody.
func (t *target) node(row int) ident.PublicKey {
	if row >= len(t.Nodes) {
		return ident.PublicKey{}
	}
	return t.Nodes[row]
}

// targetCache remembers a few targets.
type targetCache struct {
	mu sync.Mutex
	m  map[ident.CID]*target
}

// maxTargets is small beside what they save: a descriptor is some hundred bytes.
const maxTargets = 256

func (c *targetCache) get(segment ident.CID) *target {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.m[segment]
}

func (c *targetCache) put(t *target) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.m == nil || len(c.m) >= maxTargets {
		c.m = map[ident.CID]*target{}
	}
	c.m[t.segment] = t
}

// forget has the segment looked up again: its shards may have moved.
func (c *targetCache) forget(segment ident.CID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.m, segment)
}

// shortage is the error of a segment of which fewer than k rows can be had: why not,
// row by row.
type shortage struct {
	t    *target
	gone int // rows whose holders say, or show, that they do not have them

	admitted int // rows of which a holder has said that it cannot give them whole: it may have a damaged copy
	reasons  []error
}

func (s *shortage) add(err error) {
	s.reasons = append(s.reasons, err)
	if errors.Is(err, shardrpc.ErrNotFound) || errors.Is(err, shardrpc.ErrCorrupt) || errors.Is(err, shardrpc.ErrInternal) {
		s.admitted++
	}
	for _, e := range []error{shardrpc.ErrNotFound, shardrpc.ErrCorrupt, shardrpc.ErrLied, errNobody} {
		if errors.Is(err, e) {
			s.gone++
			return
		}
	}
}

// verdict is what is claimed: only what no answer could heal any more is lost.
func (s *shortage) verdict() error {
	if s.gone > s.t.n()-s.t.k() {
		return ErrLost
	}
	return ErrOutOfReach
}

func (s *shortage) Error() string { return s.Unwrap().Error() }

func (s *shortage) Unwrap() error {
	return &ShortageError{Verdict: s.verdict(), Where: fmt.Sprint("segment ", s.t.segment), Causes: s.reasons}
}

// with returns the shortage with one more reason: why one more row cannot be had. Other errors
// stay as they are. The shortage itself stays as well: others may be reading it, as the cause for
// which they were cancelled.
func with(err, reason error) error {
	s := (*shortage)(nil)
	if reason == nil || !errors.As(err, &s) {
		return err
	}
	more := *s
	more.reasons = slices.Clone(s.reasons)
	more.add(reason)
	return &more
}

// CodeOf returns how many shards of a segment are needed, and how many there are.
func (r *Reader) CodeOf(segment ident.CID) (k, n int, err error) {
	t, err := r.locate(segment)
	if err != nil {
		return 0, 0, err
	}
	return t.k(), t.n(), nil
}
