package object

import (
	"errors"
	"fmt"
	"maps"
	"sync"

	"holdfast/internal/ident"
	"holdfast/p2p/shardrpc"
	"holdfast/p2p/straggler"
)

// Placer says who is to hold what. Its calls never overlap.
type Placer interface {
	// Place returns the node for each of the n shards of a segment; the zero key
	// is nobody. Data segments are numbered from 0, the metadata segment is last.
	Place(segment int) ([]ident.PublicKey, error)
	// Spare returns another node for a shard whose node has failed, and false if
	// there is none. Failed are all nodes that have failed so far; it is not to be
	// kept. A spare counts as the shard's node from then on. If the shard's node is not
	// among the failed, it is only slow, and stays the shard's node where there is no spare.
	Spare(segment, shard int, failed map[ident.PublicKey]bool) (ident.PublicKey, bool)
}

// maxStrikes is how often in a row a node may fail before it gets nothing more of
// this commit.
const maxStrikes = 2

// errNobody says that the placer had no node for a shard.
var errNobody = errors.New("no node to hold the shard")

// errStalled says that a holder has stopped taking a row, or gives no receipt.
var errStalled = errors.New("the holder makes no progress")

// takenOver is how a slow upload ends when a spare gets its row.
type takenOver struct{ spare ident.PublicKey }

func (takenOver) Error() string { return "a spare takes the shard over" }

// targets asks the placer, and remembers how the nodes behave.
type targets struct {
	placer Placer

	mu      sync.Mutex
	strikes map[ident.PublicKey]int
	failed  map[ident.PublicKey]bool
	reasons map[ident.PublicKey]error // of those that have failed
	slow    map[ident.PublicKey]bool  // get only rows for which there is no spare
}

func newTargets(p Placer) *targets {
	return &targets{
		placer: p, strikes: map[ident.PublicKey]int{}, failed: map[ident.PublicKey]bool{},
		reasons: map[ident.PublicKey]error{}, slow: map[ident.PublicKey]bool{},
	}
}

// nobody says that there is no node for a shard, and why the one that was chosen for it gets
// nothing: a later segment fails for what an earlier one was refused for.
func (t *targets) nobody(chosen ident.PublicKey) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if why := t.reasons[chosen]; why != nil {
		return fmt.Errorf("%w: %w", errNobody, why)
	}
	return errNobody
}

func (t *targets) place(segment int) ([]ident.PublicKey, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.placer.Place(segment)
}

// usable returns the node itself, or a spare if it has failed or was slow before.
func (t *targets) usable(segment, shard int, node ident.PublicKey) (ident.PublicKey, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if node.IsZero() || t.failed[node] {
		return t.spare(segment, shard)
	}
	if t.slow[node] {
		if spare, ok := t.fasterSpare(segment, shard, node); ok {
			return spare, true
		}
	}
	return node, true
}

// relieve returns the spare that takes a shard over from a slow node. Without one, that node keeps the shard.
func (t *targets) relieve(segment, shard int, node ident.PublicKey) (ident.PublicKey, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.slow[node] = true
	return t.fasterSpare(segment, shard, node)
}

// fasterSpare returns a spare that has neither failed nor been slow. The caller holds the lock.
func (t *targets) fasterSpare(segment, shard int, node ident.PublicKey) (ident.PublicKey, bool) {
	unwanted := maps.Clone(t.failed)
	maps.Copy(unwanted, t.slow)
	delete(unwanted, node)
	spare, ok := t.placer.Spare(segment, shard, unwanted)
	return spare, ok && !spare.IsZero() && spare != node && !unwanted[spare]
}

// hangs reports whether a node was given up in this commit because it had stopped taking a row.
func (t *targets) hangs(node ident.PublicKey) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return errors.Is(t.reasons[node], errStalled)
}

// recall gives holders that were passed over another chance, if wanted says so, and reports whether there is one.
func (t *targets) recall(wanted func(node ident.PublicKey) bool) (some bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for node, why := range t.reasons {
		if errors.Is(why, straggler.ErrPassedOver) && wanted(node) {
			delete(t.reasons, node)
			delete(t.failed, node)
			delete(t.strikes, node)
			some = true
		}
	}
	return some
}

// gone reports whether a node has failed for good in this commit.
func (t *targets) gone(node ident.PublicKey) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.failed[node]
}

// succeed forgets a node's strikes.
func (t *targets) succeed(node ident.PublicKey) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.strikes, node)
}

// strikesOf returns how often in a row a node has failed.
func (t *targets) strikesOf(node ident.PublicKey) int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.strikes[node]
}

// after decides who tries next after a node has failed: the same once more, if the
// failure may pass, or a spare. Before is strikesOf the node when the attempt began: rows
// that one broken connection takes with it are one strike.
func (t *targets) after(segment, shard int, node ident.PublicKey, before int, err error) (ident.PublicKey, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.strikes[node] <= before {
		t.strikes[node]++
	}
	if !lasting(err) && !t.failed[node] && t.strikes[node] < maxStrikes {
		return node, true
	}
	t.reasons[node] = err
	t.failed[node] = true
	return t.spare(segment, shard)
}

func (t *targets) spare(segment, shard int) (ident.PublicKey, bool) {
	node, ok := t.placer.Spare(segment, shard, t.failed)
	return node, ok && !node.IsZero() && !t.failed[node]
}

// lasting reports whether a node that failed so will fail again.
func lasting(err error) bool {
	for _, e := range []error{
		errStalled, straggler.ErrPassedOver, shardrpc.ErrFull, shardrpc.ErrQuota, shardrpc.ErrForbidden, shardrpc.ErrUnknownVault,
		shardrpc.ErrPaused, shardrpc.ErrClock, shardrpc.ErrBadRequest, shardrpc.ErrMismatch,
	} {
		if errors.Is(err, e) {
			return true
		}
	}
	return false
}

// noRoom reports whether a holder refused for want of room.
func noRoom(err error) bool {
	return errors.Is(err, shardrpc.ErrFull) || errors.Is(err, shardrpc.ErrQuota)
}
