package segments

import (
	"context"
	"fmt"
	"iter"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
)

// ReferenceSet resolves a snapshot's reference set, on which so many deltas stand.
func ReferenceSet(ctx context.Context, rep *replica.Replica, l history.Link, above int) (ledger.Set, error) {
	return resolveOn(ctx, rep, l, above, ledger.Set{})
}

// ReferenceSets yields the sets of some snapshots of one lane, given the lowest first. A delta on the set before it costs
// one body. Nothing follows an error.
func ReferenceSets(ctx context.Context, rep *replica.Replica, links []history.Link) iter.Seq2[ledger.Set, error] {
	return func(yield func(ledger.Set, error) bool) {
		var last ledger.Set
		for _, l := range links {
			var err error
			if last, err = resolveOn(ctx, rep, l, 0, last); !yield(last, err) || err != nil {
				return
			}
		}
	}
}

// resolveOn is ReferenceSet that reads no body from a known set's entry down.
func resolveOn(ctx context.Context, rep *replica.Replica, l history.Link, above int, known ledger.Set) (ledger.Set, error) {
	if l.CID == known.Entry {
		return known, nil
	}
	b, err := SnapshotBody(ctx, rep, l)
	if err != nil {
		return ledger.Set{}, err
	}
	r, err := ledger.ParseRefSet(b.Refs)
	if err != nil {
		return ledger.Set{}, fmt.Errorf("entry %.8s: %w", l.CID.Hex(), err)
	}
	var base ledger.Set
	if !r.IsFull() {
		links := rep.History.Lanes[l.Entry.Lane]
		i := min(int(l.Entry.Height), len(links)) - 1
		for i >= 0 && links[i].CID != r.Base {
			i--
		}
		if i < 0 || above > ledger.MaxDeltas {
			return ledger.Set{}, fmt.Errorf("entry %.8s: %w: base %s", l.CID.Hex(), ledger.ErrRefs, r.Base)
		}
		if base, err = resolveOn(ctx, rep, links[i], above+1, known); err != nil {
			return ledger.Set{}, err
		}
	}
	return r.Resolve(l.Entry.Lane, l.CID, base)
}

// NewestSet returns the reference set of a lane's newest snapshot that is no bucket commit: the zero value for
// a lane without one. It reads the bodies from the last full set on, or from the entry that
// it was asked about last.
func NewestSet(ctx context.Context, rep *replica.Replica, lane ident.PublicKey) (ledger.Set, error) {
	for _, l := range slices.Backward(rep.History.Lanes[lane]) {
		if l.Entry.Kind != ledger.KindSnapshot || l.IsBucketCommit() {
			continue
		}
		set, err := resolveOn(ctx, rep, l, 0, rep.History.NewestSet)
		if err == nil {
			rep.History.NewestSet = set
		}
		return set, err
	}
	return ledger.Set{}, nil
}

// IsPartial reports whether a snapshot is a checkpoint. Its body is read once: the newest ones
// are asked about for each that goes.
func IsPartial(ctx context.Context, rep *replica.Replica, l history.Link) (bool, error) {
	if partial, known := rep.History.Partial[l.CID]; known {
		return partial, nil
	}
	b, err := SnapshotBody(ctx, rep, l)
	if err != nil {
		return false, err
	}
	rep.History.Partial[l.CID] = b.Partial
	return b.Partial, nil
}
