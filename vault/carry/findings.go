package carry

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/sweep"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
	"holdfast/vault/segments"
)

// Finding is what one snapshot has of the excluded files.
type Finding struct {
	Snapshot catalog.Snapshot
	Action   Action

	Paths        []string // the first that match; a folder stands for its content
	Matches      int      // how many such paths there are
	Files, Bytes int64    // in them
	Copies       []string // the first other paths with a chunk of an excluded file
	Shares       bool     // it keeps a segment that holds such a chunk

	New     string    // the ID of its verified replacement
	Request ident.CID // an open request that names it
	Err     error     // why it is Unknown
	Spared  error     // why it Holds, if it was to go

	chosen   bool
	askAgain bool      // it was named after a veto
	made     ident.CID // the entry of New
}

// Limits of what a rewrite keeps in memory. More chunks take further passes over the trees.
const (
	mostNamed  = 20
	mostChunks = 1 << 24
)

// secrets are the chunks of excluded files; false if a file that stays has it too.
type secrets = sweep.Map[seal.ChunkID, bool]

func newSecrets(limit int) *secrets {
	return sweep.New[seal.ChunkID, bool](limit, func(id seal.ChunkID) uint64 { return binary.BigEndian.Uint64(id[:]) })
}

// examine fills in the findings, and finds the segments to get rid of.
func (r *Rewrite) examine(ctx context.Context, secret *secrets) error {
	var lanes []segments.Numbered
	for range secret.Passes() {
		err := r.collect(ctx, secret)
		if err != nil {
			return err
		}
		if secret.Len() == 0 {
			continue
		}
		byContent := &snapshot.Once[copies]{}
		for _, f := range r.Findings {
			if f.Err == nil {
				f.Err = r.findCopies(ctx, f, secret, byContent)
			}
		}
		if lanes == nil {
			lanes, err = r.loadIndex(ctx)
		}
		if err = cmp.Or(err, r.bar(secret)); err != nil {
			return err
		}
	}
	if lanes != nil {
		r.findSharing(ctx, lanes)
	}
	return ctx.Err()
}

// collect finds the excluded files, and adds their chunks and those that earlier runs have left.
func (r *Rewrite) collect(ctx context.Context, secret *secrets) error {
	earlier, _, err := r.readTraces()
	for _, t := range earlier {
		for _, id := range t.Chunks {
			err = cmp.Or(err, secret.Put(id, true))
		}
	}
	byName := &snapshot.Once[matches]{}
	for _, f := range r.Findings {
		if f.Err == nil {
			f.Err = r.findMatches(ctx, f, secret, byName)
		}
	}
	return cmp.Or(err, ctx.Err())
}

type numbered struct {
	lane   ident.PublicKey
	number int64
}

// loadIndex reads the index of every lane, and returns their segments.
func (r *Rewrite) loadIndex(ctx context.Context) (lanes []segments.Numbered, err error) {
	reader := r.s.Content.Reader(nil)
	defer reader.Close()
	for _, lane := range r.s.Replica.DeviceLanes() {
		n, missing, err := r.s.Content.LoadIndex(ctx, reader, lane, r.s.Replica.History.Height(lane))
		if err != nil {
			return nil, fmt.Errorf("read the index: %w", err)
		}
		lanes, r.Unlisted = append(lanes, n), errors.Join(r.Unlisted, missing)
	}
	return lanes, nil
}

// bar bars the segments that hold the chunks which go, in any lane.
func (r *Rewrite) bar(secret *secrets) error {
	for id, goes := range secret.All() {
		if !goes {
			continue
		}
		places, err := r.s.Replica.Index.Places(seal.KindData, id)
		if err != nil {
			return err
		}
		for _, p := range places {
			if !r.barred[p.Segment] {
				r.trace.add(id)
			}
			r.barred[p.Segment] = true
		}
	}
	return nil
}

// findSharing marks the snapshots that keep a barred segment.
func (r *Rewrite) findSharing(ctx context.Context, lanes []segments.Numbered) {
	var barred []numbered
	for _, n := range lanes {
		for _, seg := range n.Segments {
			if r.barred[seg.CID] {
				barred = append(barred, numbered{seg.Lane, seg.Number})
			}
		}
	}
	for _, f := range r.Findings {
		set, err := segments.ReferenceSet(ctx, r.s.Replica, f.Snapshot.Link, 0)
		f.Err = errors.Join(f.Err, err)
		f.Shares = slices.ContainsFunc(barred, func(seg numbered) bool { return set.Contains(seg.lane, seg.number) })
	}
}
