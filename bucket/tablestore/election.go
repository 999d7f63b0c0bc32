package tablestore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/bucket/journal"
	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/seal"
)

// Refusals that follow from the commits.
var (
	// ErrOtherWriter says that another gateway writes the vault's buckets.
	ErrOtherWriter = errors.New("another gateway writes this vault's buckets")
	// ErrNoTable says that the vault has no commit of a table.
	ErrNoTable = errors.New("the vault has no buckets")
	// ErrUnusable says that the writer's newest commit was released or cannot be read.
	ErrUnusable = errors.New("the newest commit of the buckets cannot be used")
)

// head is a commit with an epoch. Without one it is the empty table before the first.
type head struct {
	Commit Commit
	manifest
}

func emptyHead() head {
	start := journal.Position{Log: 1}
	return head{manifest: manifest{V: manifestVersion, Replay: start, End: start}}
}

// lane is what one device's commits say.
type lane struct {
	newest     Commit
	since      time.Time    // of its first commit
	generation uint64       // the highest that it has claimed; 0 if all its commits are released
	order      ident.Signed // for that generation
	head       head         // its newest commit with an epoch
	unusable   error        // of a commit after that
}

// election is what the ledger says about writers at one moment.
type election struct {
	Standing
	lanes map[ident.PublicKey]lane
}

// manifests reads commits, and remembers the last ones. It is safe for concurrent use.
type manifests struct {
	commits Commits
	kept    recent[ident.CID, manifest]
}

func newManifests(c Commits) manifests {
	return manifests{c, newRecent[ident.CID, manifest](64)}
}

// read returns a commit's manifest. If the commit itself is at fault, the error is ErrMalformed.
func (ms manifests) read(ctx context.Context, c Commit, t Terms) (manifest, error) {
	if m, ok := ms.kept.Get(c.Entry); ok {
		return m, nil
	}
	p, err := ms.commits.Manifest(ctx, c.Entry)
	if errors.Is(err, seal.ErrSealed) || errors.Is(err, wire.ErrMalformed) || errors.Is(err, ident.ErrSignature) {
		err = fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	if err != nil {
		return manifest{}, err
	}
	m, err := parseManifest(p, c.Lane, t)
	if err == nil {
		ms.kept.Add(c.Entry, m)
	}
	return m, err
}

// elect asks the members, and reads each lane's newest commits.
func (ms manifests) elect(ctx context.Context) (election, error) {
	standing, err := ms.commits.Sync(ctx)
	if err != nil {
		return election{}, err
	}
	e := election{standing, map[ident.PublicKey]lane{}}
	byLane := map[ident.PublicKey][]Commit{}
	for _, c := range standing.Commits {
		byLane[c.Lane] = append(byLane[c.Lane], c)
	}
	for key, commits := range byLane {
		if e.lanes[key], err = ms.readLane(ctx, commits, standing.Terms); err != nil {
			return election{}, err
		}
	}
	return e, nil
}

func (ms manifests) readLane(ctx context.Context, commits []Commit, t Terms) (lane, error) {
	l := lane{newest: commits[len(commits)-1], since: commits[0].Time}
	first := slices.IndexFunc(commits, func(c Commit) bool { return !c.Released })
	if first < 0 {
		return l, nil
	}
	l.generation = 1
	for _, c := range slices.Backward(commits[first:]) {
		m, err := ms.read(ctx, c, t)
		if err != nil && !errors.Is(err, ErrMalformed) && !c.Released {
			return l, err
		}
		if err != nil {
			l.unusable = cmp.Or(l.unusable, fmt.Errorf("%w: commit %.8s: %w", ErrUnusable, c.Entry.Hex(), err))
			continue
		}
		if m.Generation > l.generation {
			l.generation, l.order = m.Generation, m.Order
		}
		if m.Epoch == 0 {
			continue
		}
		if l.head = (head{c, m}); c.Released {
			l.unusable = fmt.Errorf("%w: commit %.8s was deleted; see whether that can be undone with: holdfast trash", ErrUnusable, c.Entry.Hex())
		}
		break
	}
	return l, nil
}

// head returns the newest commit of the table.
//
// SPEC: The table is that of the highest generation that has a commit with an epoch. Of two lanes in one generation,
// the one whose first commit was certified first counts.
func (e election) head() (head, error) {
	var best lane
	for key, l := range e.lanes {
		if l.head.Epoch > 0 && cmp.Or(cmp.Compare(l.head.Generation, best.head.Generation), best.since.Compare(l.since), best.newest.Lane.Compare(key)) > 0 {
			best = l
		}
	}
	found := best.head.Epoch > 0
	if !found {
		best.head = emptyHead()
	}
	// Commits that cannot be read may be a successor's, if this device lacks the newest key.
	if !found || !e.Recipient.IsZero() && canOpen(e.Terms) != nil {
		for _, l := range e.lanes {
			best.unusable = cmp.Or(best.unusable, l.unusable)
		}
	}
	return best.head, best.unusable
}

// rival returns the other lane with the highest claim. Its generation is 0 if there is none.
func (e election) rival(own ident.PublicKey) (top lane) {
	for key, l := range e.lanes {
		if key != own && l.generation > top.generation {
			top = l
		}
	}
	return top
}

// admits reports why a lane may not write.
//
// SPEC: A lane writes only if no other lane has claimed its generation or a higher one. Once the table is its own, it
// yields only to a higher generation.
func (e election) admits(own ident.PublicKey) error {
	l, rival := e.lanes[own], e.rival(own)
	h, _ := e.head() // its lane counts even if it is unusable
	if rival.generation > l.generation || rival.generation == l.generation && rival.generation > 0 && (h.Commit.Lane != own || h.Generation != l.generation) {
		return fmt.Errorf("%w: device %s", ErrOtherWriter, rival.newest.Lane.Short())
	}
	return nil
}

// question asks for the open logs of a commit. A seat is gone if its operator is no longer admitted, or if without names it or its operator.
func (h head) question(t Terms, holders journal.Holders, without []ident.PublicKey, grace time.Duration) journal.Question {
	isDeclared := func(s Seat) bool { return slices.Contains(without, s.Operator) || slices.Contains(without, s.Node) }
	return journal.Question{
		Vault: t.Vault, Lane: h.Commit.Lane, Epoch: h.Epoch, From: h.End.Log, Seatings: h.Seatings,
		Members: t.Members, Quorum: t.Quorum, Holders: holders, Grace: grace,
		Gone:     func(s Seat) bool { return !slices.Contains(t.Admitted, s.Operator) || isDeclared(s) },
		Declared: isDeclared,
	}
}
