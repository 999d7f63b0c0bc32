package offsite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"golang.org/x/sync/semaphore"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger/custody"
	"holdfast/offsite/destination"
	"holdfast/p2p/shardrpc"
	"holdfast/vault"
	"holdfast/vault/holders"
	"holdfast/vault/segments"
)

// This file holds the rule of what a run puts back into the vault. It only reads the copy.
//
// SPEC: A run puts a shard back only if it has the hash that the ledger names, a snapshot that is not deleted needs
// it, and the members have been asked for new releases since its holder was found without it.

// healedAtOnce is how many segments are put back between two looks at the ledger.
const healedAtOnce = 256

var errFewHolders = errors.New("too few of the nodes that held it answer")

// healer puts back the segments that have too few shards for the members' own repair.
type healer struct {
	session *vault.Session
	shelves *shelves
	copy    *copiedRows

	mu       sync.Mutex
	refusals map[int]error // by holder; one that takes no shard is not worth further downloads
	found    destination.Healing
}

// heal reports whether it has synced the session again, which outdates the plan. With readAll it reads the vault's shards.
func (h *healer) heal(ctx context.Context, p *plan, readAll bool) (synced bool, _ error) {
	m, err := segments.Custody(ctx, h.session.Replica)
	if err != nil {
		return false, err
	}
	h.shelves, h.refusals = newShelves(h.session, m), map[int]error{}
	short, err := h.shelves.findShort(ctx, p.Segments, readAll)
	if err != nil {
		return false, err
	}
	for some := range slices.Chunk(short, healedAtOnce) {
		if err := h.healSome(ctx, some); err != nil {
			return true, err
		}
	}
	return len(short) > 0, ctx.Err()
}

// healSome syncs first: a release looks like a loss at the holders, and a put would take a shard out of their trash.
func (h *healer) healSome(ctx context.Context, some []placedSegment) error {
	standing, err := h.session.Replica.Sync(ctx)
	if err = cmp.Or(err, standing.Enough()); err != nil {
		return err
	}
	some = slices.DeleteFunc(some, func(s placedSegment) bool { return h.session.Replica.Releases.Segments[s.CID] })
	if err := describe(ctx, h.session, some); err != nil {
		return err
	}
	unlisted := h.copy.list(ctx, slices.DeleteFunc(slices.Clone(some), func(s placedSegment) bool { return h.obstacle(s) != nil }))
	room := semaphore.NewWeighted(segmentRoom())
	return forAll(ctx, some, func(ctx context.Context, s placedSegment) error {
		size := min(int64(s.Code.N)*s.RowSize, segmentRoom())
		if err := room.Acquire(ctx, size); err != nil {
			return err
		}
		defer room.Release(size)
		err := cmp.Or(h.obstacle(s), unlisted)
		if err == nil {
			err = h.healOne(ctx, s)
		}
		h.note(s.CID, err)
		return nil
	})
}

// obstacle returns why a segment cannot have k shards again, whatever the copy has.
func (h *healer) obstacle(s placedSegment) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	var refusal error
	possible := s.count(present)
	for _, row := range s.rows(missing) {
		if err := h.refusals[s.Held[row]]; err != nil {
			refusal = err
		} else {
			possible++
		}
	}
	if possible >= s.Code.K {
		return nil
	}
	return cmp.Or(refusal, errFewHolders)
}

// errBeyond says that the vault and the copy together have fewer than k good rows.
var errBeyond = errors.New("the copy lacks it too")

// healOne begins with the rows that the vault still has: they cost nothing, and may be those that the copy has lost.
// Fewer than k rows are put back too, since another copy may have the rest.
func (h *healer) healOne(ctx context.Context, s placedSegment) error {
	rows := h.shelves.read(ctx, s)
	if err := h.copy.fill(ctx, s, rows); err != nil {
		return err
	}
	isWhole := rebuild(s, rows)
	for _, row := range s.rows(missing) {
		if rows[row] != nil && h.put(ctx, s, row, rows[row]) {
			s.states[row] = present
		}
	}
	switch {
	case s.count(present) >= s.Code.K:
		return nil
	case !isWhole:
		return errBeyond
	}
	return cmp.Or(h.obstacle(s), errFewHolders)
}

// rebuild computes the missing rows from k verified ones, and reports whether there were so many. It keeps only rows
// that the descriptor names: an ill-coded segment yields others.
func rebuild(s placedSegment, rows [][]byte) bool {
	coder, err := erasure.NewCoder(s.Code)
	if err != nil || coder.Rebuild(rows, s.rows(missing)) != nil {
		return false
	}
	for _, row := range s.rows(missing) {
		if !s.isRow(row, rows[row]) {
			rows[row] = nil
		}
	}
	return true
}

// put gives a row to its recorded holder, and reads it back. So the ledger needs no change.
func (h *healer) put(ctx context.Context, s placedSegment, row int, content []byte) bool {
	number := s.Held[row]
	node := h.shelves.node(number)
	err := h.session.Replica.Holder(node).Put(ctx, shardrpc.Nonce{}, row, s.encoded, content)
	if err == nil {
		_, err = h.shelves.get(ctx, s, row)
	}
	if err != nil {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.refusals[number] = fmt.Errorf("%s does not take it: %w", holders.NodeName(h.session.Replica, node), err)
	}
	return err == nil
}

func (h *healer) note(id ident.CID, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.shelves.undone.Has(id) && !errors.Is(err, errBeyond) {
		h.found.Undone++
	}
	switch f := &h.found; {
	case err == nil:
		f.Healed++
	case errors.Is(err, errBeyond):
		if f.Beyond++; len(f.BeyondIDs) < destination.MaxBeyond {
			f.BeyondIDs = append(f.BeyondIDs, id)
		}
	default:
		f.Blocked, f.Obstacle = f.Blocked+1, cmp.Or(f.Obstacle, brief(err))
	}
}

// placedSegment is a segment with what its holders have said of each shard.
type placedSegment struct {
	custody.Segment
	states []shardState

	encoded    []byte // the descriptor as the ledger has it; see describe
	descriptor erasure.Descriptor
}

type shardState int

const (
	unknown shardState = iota // it has no holder, or that one does not answer
	present
	missing
)

func (s placedSegment) rows(state shardState) (rows []int) {
	for row := range s.states {
		if s.states[row] == state {
			rows = append(rows, row)
		}
	}
	return rows
}

func (s placedSegment) count(state shardState) int { return len(s.rows(state)) }

// isShort leaves out a segment whose holders are only away: there is nothing to put back.
func (s placedSegment) isShort() bool { return s.count(present) < s.Code.K && s.count(missing) > 0 }

func (s placedSegment) isRow(row int, content []byte) bool {
	return ident.SumRaw(content) == s.descriptor.Shards[row]
}

// describe gives segments their descriptors.
func describe(ctx context.Context, session *vault.Session, all []placedSegment) error {
	ids := make([]ident.CID, len(all))
	for i, s := range all {
		ids[i] = s.CID
	}
	descriptors, err := segments.Descriptors(ctx, session.Replica, ids)
	if err != nil {
		return err
	}
	for i, id := range ids {
		known, _, err := session.Replica.Index.Segment(id)
		if err != nil || ident.SumDagCBOR(known.Descriptor) != id {
			return cmp.Or(err, fmt.Errorf("segment %.8s: its descriptor is not known", id.Hex()))
		}
		all[i].encoded, all[i].descriptor = known.Descriptor, descriptors[id]
	}
	return nil
}
