package content

import (
	"context"
	"errors"
	"fmt"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/index"
	"holdfast/vault/object"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// Parts are the index parts of some entries on their way into an index. While one is taken
// in, those after it are fetched.
type Parts struct {
	Fetcher *Fetcher
	To      *index.Index
	Reader  *object.Reader
	Entries []partOf
	metas   []ident.CID // metadata segments of the first entries, whose segments the index has
}

// partOf is an entry and the number of its first segment in the lane.
type partOf struct {
	history.Link
	first int64
}

// partsAhead returns how many metadata segments are asked for before their turn, when so many have been
// taken in. It grows, since the first few are enough for many a single file.
func partsAhead(taken int) int { return min(12+8*taken, 256) }

// SnapshotsOf leaves out the entries that introduce nothing.
func SnapshotsOf(links []history.Link) (out []partOf) {
	for _, l := range links {
		if l.Entry.Kind == ledger.KindSnapshot {
			out = append(out, partOf{Link: l})
		}
	}
	return out
}

// Take enters the segments and chunks of the i-th entry into the index. What is out of reach
// is absent.
func (p *Parts) Take(ctx context.Context, i int) (absent, err error) {
	for len(p.metas) < min(len(p.Entries), i+1+partsAhead(i)) {
		err := p.list(ctx, p.Entries[len(p.metas)])
		if err != nil && len(p.metas) <= i {
			return nil, err
		}
		if err != nil {
			break // told when its turn comes
		}
	}
	p.tellProgress(i)
	e, meta := p.Entries[i], p.metas[i]
	if p.Fetcher.Releases.Segments[meta] {
		return nil, nil // what listed its chunks is let go of with all that it listed
	}
	x, err := p.Reader.Index(ctx, meta)
	if err != nil {
		if ctx.Err() != nil {
			return nil, err
		}
		return fmt.Errorf("index of entry %.8s: %w", e.CID.Hex(), err), nil
	}
	return nil, p.To.AddCommit(e.CID, e.Entry.Lane, meta, x)
}

// tellEvery is how many parts take some seconds.
const tellEvery = 500

// tellProgress says why a command takes long when the cache lacks the index of a large vault. It may happen in the
// middle of any command, and below that one's bars. A check shows its own progress.
func (p *Parts) tellProgress(taken int) {
	if taken > 0 && taken%tellEvery == 0 && p.Fetcher.Listed == nil {
		p.Fetcher.Warn("the local index is being read from the %s: %d of at most %d parts", p.Fetcher.Options.Terms.Of("nodes", "disks"), taken, len(p.Entries))
	}
}

// list enters an entry's segments into the index, and begins to fetch its index part.
func (p *Parts) list(ctx context.Context, e partOf) error {
	p.Fetcher.ledger.Lock()
	segs, err := segments.OfEntry(ctx, p.Fetcher.Replica, e.Link, e.first)
	p.Fetcher.ledger.Unlock()
	if err != nil {
		return err
	}
	if err := p.To.AddSegments(e.CID, segs); err != nil {
		return err
	}
	meta := segs[len(segs)-1].CID
	p.metas = append(p.metas, meta)
	if !p.Fetcher.Releases.Segments[meta] {
		p.Reader.Ahead(ctx, meta)
	}
	return nil
}

// takeAll takes all entries in. Those that are out of reach are in missing, and the rest goes
// on.
func (p *Parts) takeAll(ctx context.Context) (missing, err error) {
	for i := range p.Entries {
		absent, err := p.Take(ctx, i)
		if err != nil {
			return nil, err
		}
		missing = errors.Join(missing, absent)
	}
	return missing, nil
}

// wantedParts are the index parts that a snapshot names and this machine does not have. They are
// taken in when a chunk is looked up that is not known, the newest first: for one file of a
// million that is a fraction of them. Readers call it at the same time.
type wantedParts struct {
	mu   fan.LongLock
	left int
	take func() error // the next one

	failed error // of the first part that could not be read; of one that may come back, if there is any
}

func (fet *Fetcher) newWantedParts(ctx context.Context, p Parts) *wantedParts {
	w := &wantedParts{left: len(p.Entries)}
	w.take = func() error {
		absent, err := p.Take(ctx, len(p.Entries)-w.left)
		if err = errors.Join(absent, err); err != nil && ctx.Err() == nil {
			fet.Warn("part of the index is out of reach%s", fet.Options.Terms.Of(": "+err.Error(), ""))
			if w.failed == nil || errors.Is(err, object.ErrOutOfReach) {
				w.failed = err
			}
		}
		return ctx.Err()
	}
	return w
}

// absent returns why parts are missing; nil if none is.
func (w *wantedParts) absent() error {
	if w == nil {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.failed
}

// find looks for places, and takes parts in until there are some. It looks once more when none is
// left: another reader may have taken the last one since.
func (w *wantedParts) find(look func() ([]index.Place, error)) ([]index.Place, error) {
	places, err := look()
	for more := true; more && len(places) == 0 && err == nil; {
		more = w.more()
		places, err = look()
	}
	return places, err
}

// more takes one part in; false if there is none left.
func (w *wantedParts) more() bool {
	if w == nil {
		return false
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.left == 0 {
		return false
	}
	err := w.take()
	w.left--
	return err == nil
}
