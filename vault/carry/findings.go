package carry

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/vault/catalog"
	"holdfast/vault/segments"
	"holdfast/vault/snapshot"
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

// Limits of what a rewrite keeps in memory.
const (
	mostNamed  = 20
	mostChunks = 1 << 24
)

var errManyChunks = errors.New("too much is excluded at once; use fewer patterns")

// examine fills in the findings, and finds the segments to get rid of.
func (r *Rewrite) examine(ctx context.Context) error {
	secret := map[seal.ChunkID]bool{} // the chunks of excluded files; false if a file that stays has it too
	byName := search{}
	for _, f := range r.Findings {
		if f.Err == nil {
			f.Err = byName.in(ctx, r.s, f.Snapshot, r.matching(ctx, f, secret))
		}
	}
	if len(secret) == 0 {
		return ctx.Err()
	}
	byContent := search{}
	for _, f := range r.Findings {
		if f.Err == nil {
			f.Err = byContent.in(ctx, r.s, f.Snapshot, r.sameContent(ctx, f, secret))
		}
	}
	numbers, err := r.locate(ctx, secret)
	if err != nil {
		return err
	}
	for _, f := range r.Findings {
		set, err := segments.ReferenceSet(ctx, r.s.Replica, f.Snapshot.Link, 0)
		f.Err = errors.Join(f.Err, err)
		for _, seg := range numbers {
			f.Shares = f.Shares || set.Contains(seg.lane, seg.number)
		}
	}
	return ctx.Err()
}

func (r *Rewrite) matching(ctx context.Context, f *Finding, secret map[seal.ChunkID]bool) visitor {
	top := "" // the last path that matched, with a slash
	return func(src snapshot.Source, at string, n *snapshot.Node) (bool, error) {
		if top == "" || !strings.HasPrefix(at, top) {
			if !r.exclude.Excludes(at) {
				return false, nil
			}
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
			if secret[id] = true; len(secret) > mostChunks {
				return errManyChunks
			}
			return nil
		})
	}
}

func (r *Rewrite) sameContent(ctx context.Context, f *Finding, secret map[seal.ChunkID]bool) visitor {
	return func(src snapshot.Source, at string, n *snapshot.Node) (found bool, err error) {
		err = eachChunk(ctx, src, n, func(id seal.ChunkID) error {
			if goes, ok := secret[id]; ok && !r.exclude.Excludes(at) {
				found, secret[id] = true, goes && (!f.chosen || f.Request.Defined())
			}
			return nil
		})
		if found && len(f.Copies) < mostNamed {
			f.Copies = append(f.Copies, at)
		}
		return found, err
	}
}

type numbered struct {
	lane   ident.PublicKey
	number int64
}

// locate bars the segments that hold the chunks which go, in any lane, and returns their numbers.
func (r *Rewrite) locate(ctx context.Context, secret map[seal.ChunkID]bool) (out []numbered, err error) {
	reader := r.s.Content.Reader(nil)
	defer reader.Close()
	var lanes []segments.Numbered
	for _, lane := range r.s.DeviceLanes() {
		n, missing, err := r.s.Content.LoadIndex(ctx, reader, lane, r.s.History.Height(lane))
		if err != nil {
			return nil, fmt.Errorf("read the index: %w", err)
		}
		lanes, r.Unlisted = append(lanes, n), errors.Join(r.Unlisted, missing)
	}
	for id, goes := range secret {
		if !goes {
			continue
		}
		places, err := r.s.Index.Places(seal.KindData, id)
		if err != nil {
			return nil, err
		}
		for _, p := range places {
			r.barred[p.Segment] = true
		}
	}
	for _, n := range lanes {
		for _, seg := range n.Segments {
			if r.barred[seg.CID] {
				out = append(out, numbered{seg.Lane, seg.Number})
			}
		}
	}
	return out, nil
}
