package carry

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"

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
		byContent := search{}
		for _, f := range r.Findings {
			if f.Err == nil {
				f.Err = byContent.in(ctx, r.s, f.Snapshot, r.sameContent(ctx, f, secret))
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
	byName := search{}
	for _, f := range r.Findings {
		if f.Err == nil {
			f.Paths, f.Matches, f.Files, f.Bytes = nil, 0, 0, 0
			f.Err = byName.in(ctx, r.s, f.Snapshot, r.matching(ctx, f, secret))
		}
	}
	return cmp.Or(err, ctx.Err())
}

func (r *Rewrite) matching(ctx context.Context, f *Finding, secret *secrets) visitor {
	top := "" // the last path that matched, with a slash
	return func(src snapshot.Source, at string, n *snapshot.Node) (bool, error) {
		if !r.exclude.Excludes(at) { // asked also below top, so that every pattern that matches is noted
			return false, nil
		}
		if top == "" || !strings.HasPrefix(at, top) {
			if top, f.Matches = at+"/", f.Matches+1; len(f.Paths) < mostNamed {
				f.Paths = append(f.Paths, at)
			}
		}
		if n.Type == snapshot.File {
			f.Files, f.Bytes = f.Files+1, f.Bytes+n.Size
		}
		if !f.chosen {
			return true, nil
		}
		return true, eachChunk(ctx, src, n, func(id seal.ChunkID) error {
			if err := secret.Put(id, true); err != nil {
				return fmt.Errorf("list the excluded chunks: %w", err)
			}
			return nil
		})
	}
}

func (r *Rewrite) sameContent(ctx context.Context, f *Finding, secret *secrets) visitor {
	return func(src snapshot.Source, at string, n *snapshot.Node) (found bool, err error) {
		err = eachChunk(ctx, src, n, func(id seal.ChunkID) error {
			goes, ok := secret.Get(id)
			if !ok || r.exclude.Excludes(at) {
				return nil
			}
			if goes && !found {
				r.trace.add(id)
			}
			found = true
			return secret.Put(id, goes && (!f.chosen || f.Request.Defined()))
		})
		if found && len(f.Copies) < mostNamed && !slices.Contains(f.Copies, at) {
			f.Copies = append(f.Copies, at)
		}
		return found, err
	}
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
