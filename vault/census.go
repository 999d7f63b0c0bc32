package vault

import (
	"context"
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"holdfast/internal/vault/loss"
	"holdfast/vault/catalog"
	"holdfast/vault/history"
	"holdfast/vault/snapshot"
)

// This file applies the rule of sudden losses to a backup.

// mostParts is up to how many paths of a source each is judged alone.
const mostParts = 16

// longestWalk is how long a backup reads another device's snapshot.
const longestWalk = 15 * time.Minute

// census counts the files of one backup, and compares them with those of its predecessor.
type census struct {
	*commit
	note     censusNote
	accepted catalog.Acceptance
	meant    map[string]bool    // the emptied paths whose loss was accepted, as they are in the snapshot
	taken    *snapshot.Snapshot // the predecessor, if this is the source's first backup

	mu       sync.Mutex
	counters []*loss.Counter // for each of note.Parts
	within   []string        // the parts' paths in the snapshot
	random   *rand.Rand
}

// beginCensus returns nil for what is no backup. A backup never fails for its census: what cannot be read is warned of.
func (c *commit) beginCensus(ctx context.Context) *census {
	if c.job.Carry != nil || c.job.Object || len(c.job.Objects) > 0 {
		return nil
	}
	n := &census{commit: c, note: c.loadCensus(), random: rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64()))} //nolint:gosec // for samples
	n.accepted.Always = n.note.Always
	for _, p := range n.note.Parts {
		n.within = append(n.within, strings.TrimSuffix(snapshot.PathIn(string(p.Path)), "/")+"/")
	}
	if c.CheckRead() == nil {
		if err := n.readLast(ctx); err != nil && ctx.Err() == nil {
			c.Warn("cannot compare this backup with the last snapshot, so a sudden loss may go unnoticed: %v", err)
		}
	}
	n.applyAcceptance()
	n.beginCounting()
	c.archiver.Options.Stored = n.add
	return n
}

func (n *census) beginCounting() {
	n.counters = nil
	for i := range n.note.Parts {
		n.counters = append(n.counters, n.note.Parts[i].Tracker.Count(n.Options.Now(), n.random))
	}
}

// readLast takes the open losses from the predecessor, and counts its files where the notes name no snapshot that is left.
func (n *census) readLast(ctx context.Context) error {
	last, err := n.Catalog.Predecessor(ctx, n.common, n.source())
	if err != nil {
		return err
	}
	if last.Closed == nil {
		n.note.Losses, n.note.Emptied = last.Info.Losses, last.Info.Emptied
	}
	if n.accepted, err = n.Catalog.Acceptance(ctx, n.Device(), n.source()); err != nil {
		return err
	}
	if last.Open && (!n.isOwn(last) || last.Info.Carried != nil && last.Info.Carried.Height == 0) {
		if compare, err := n.takeOver(ctx, last); !compare {
			return err
		}
	}
	stale := map[string][]int{} // parts, by the snapshot that has their state; "" is the last
	for i := range n.note.Parts {
		if p := &n.note.Parts[i]; !n.ownSnapshot(p.Before).Link.CID.Defined() {
			emptied, _ := n.emptiedLoss(*p)
			p.Before, p.Tracker.States, stale[emptied.Before] = "", nil, append(stale[emptied.Before], i)
		}
	}
	for id, parts := range stale {
		if id != "" {
			err = n.recountVersion(ctx, last, id, parts)
		} else {
			err = n.replay(ctx, last, parts)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (n *census) isOwn(s catalog.Snapshot) bool {
	return s.Link.Entry.Lane == n.Device() && s.Link.Entry.Source == n.source()
}

// takeOver begins a source after a predecessor, and reports whether to compare with that. A device in use goes on
// telling of its own losses, so only those of a revoked one are inherited.
func (n *census) takeOver(ctx context.Context, last catalog.Snapshot) (compare bool, err error) {
	e := last.Link.Entry
	accepted, err := n.Catalog.Acceptance(ctx, e.Lane, e.Source)
	n.taken, n.note.Losses = &last.Info, nil
	if n.History.Revoked[e.Lane] {
		n.note.Losses = accepted.Open(last.Info.Losses)
	}
	return err == nil && !accepted.Always, err
}

// replay counts the last snapshot, and first the one before its loss: bringing that back is no further loss.
func (n *census) replay(ctx context.Context, last catalog.Snapshot, parts []int) error {
	if all := last.Info.Losses; len(all) > 0 && !all[0].Emptied {
		if err := n.recountVersion(ctx, last, all[0].Before, parts); err != nil {
			return err
		}
	}
	return n.recount(ctx, last, parts)
}

// recountVersion is recount for the snapshot that a loss of another one names.
func (n *census) recountVersion(ctx context.Context, of catalog.Snapshot, id string, parts []int) error {
	from, err := n.Catalog.VersionOf(ctx, of.Link.Entry.Lane, of.Link.Entry.Source, id)
	if err != nil {
		return err
	}
	return n.recount(ctx, from, parts)
}

// emptiedLoss returns the loss of a part that was emptied in the last snapshot.
func (n *census) emptiedLoss(p censusPart) (snapshot.Loss, bool) {
	if i := slices.IndexFunc(n.note.Losses, func(l snapshot.Loss) bool { return l.Emptied && string(l.Path) == string(p.Path) }); i >= 0 {
		return n.note.Losses[i], true
	}
	return snapshot.Loss{}, false
}

// recount gives some parts the state that they have in a snapshot, if that is Open.
func (n *census) recount(ctx context.Context, from catalog.Snapshot, parts []int) error {
	if !from.Open {
		return nil
	}
	id := from.ID() // by which it is found from another source
	if n.isOwn(from) {
		id = from.Original()
	}
	n.beginCounting()
	if err := n.countIn(ctx, from); err != nil {
		return err
	}
	for _, i := range parts {
		n.note.Parts[i].Before = id
		n.note.Parts[i].Tracker.Observe(n.counters[i], 0)
	}
	return nil
}

// countIn counts the files of an earlier snapshot, unless that was made by other rules: what these leave out is no loss.
func (n *census) countIn(ctx context.Context, last catalog.Snapshot) error {
	if n.job.Stream != nil {
		n.addStream(last.Info.Stats.Bytes)
		return nil
	}
	if n.taken == nil && !n.knowsRules() && len(n.heldRows(n.source())) > 0 {
		return nil
	}
	ctx, cancel := n.limitWalk(ctx, last)
	defer cancel()
	trees, err := n.treesOf(ctx, last)
	if err != nil {
		return err
	}
	defer trees.Close()
	return snapshot.Walk(ctx, trees, last.Info.Root, "/", func(path string, node *snapshot.Node) error {
		if node.Type == snapshot.File {
			n.add(path, node)
		}
		return nil
	})
}

// openTrees is the directories of a snapshot, opened for reading.
type openTrees interface {
	snapshot.Source
	Close()
}

// treesOf opens the directories of a snapshot. This machine may lack the index parts of another device's.
func (c *commit) treesOf(ctx context.Context, snap catalog.Snapshot) (openTrees, error) {
	if snap.Link.Entry.Lane == c.Device() {
		return c.Content.TreeReader(ctx, []history.Link{snap.Link}), nil
	}
	stored, err := c.Content.Open(ctx, snap.Link, nil)
	if err != nil {
		return nil, err
	}
	return stored, nil
}

// limitWalk keeps a thief's endless tree from holding up a backup.
func (c *commit) limitWalk(ctx context.Context, snap catalog.Snapshot) (context.Context, context.CancelFunc) {
	if snap.Link.Entry.Lane == c.Device() {
		return ctx, func() {}
	}
	return context.WithTimeout(ctx, longestWalk)
}

// applyAcceptance takes in the losses that were intended. For its own paths, an accepted one is as good as AllowEmpty.
func (n *census) applyAcceptance() {
	n.meant = map[string]bool{}
	intended := map[string]loss.Change{} // one acceptance counts once, however many losses it covers
	for _, l := range n.note.Losses {
		if !slices.Contains(n.accepted.Before, l.Before) && !slices.Contains(n.note.Accepted, l.Before) {
			continue
		}
		if !l.Emptied {
			intended[string(l.Path)] = l.Change
			continue
		}
		for _, path := range catalog.Texts(n.note.Emptied) {
			if i := n.partOf(snapshot.PathIn(path)); i >= 0 && string(n.note.Parts[i].Path) == string(l.Path) {
				n.meant[snapshot.PathIn(path)] = true
			}
		}
	}
	for i, p := range n.note.Parts {
		if change, ok := intended[string(p.Path)]; ok {
			n.note.Parts[i].Tracker.Intended(change)
		}
	}
	n.accepted.Before, n.note.Accepted = slices.Concat(n.accepted.Before, n.note.Accepted), nil
}

// mayBeEmpty reports whether a person has said that a path, or a disk below one, is meant to be empty.
func (c *commit) mayBeEmpty(path string) bool {
	return c.job.AllowEmpty || c.census != nil && c.census.meant[snapshot.PathIn(path)]
}

// partOf returns the innermost part that has a path of the snapshot, or -1.
func (n *census) partOf(path string) int {
	best := -1
	for i, dir := range n.within {
		if (strings.HasPrefix(path, dir) || path == dir[:len(dir)-1]) && (best < 0 || len(dir) > len(n.within[best])) {
			best = i
		}
	}
	return best
}

func (n *census) add(path string, node *snapshot.Node) {
	sum := fnv.New64a() // of keyed hashes
	sum.Write(node.Content)
	sum.Write(node.List)
	it := loss.Item{Name: path, Size: node.Size}
	sum.Sum(it.Content[:0])
	if i := n.partOf(path); i >= 0 {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.counters[i].Add(it)
	}
}

func (n *census) addStream(size int64) { n.counters[0].Add(loss.Item{Size: size}) }

// judge sets the Losses of the finished snapshot. The census may be nil.
//
// An emptied path keeps the state from before. So the loss ends if the files return, and stays if junk takes their place.
func (n *census) judge(snap *snapshot.Snapshot) {
	if n == nil {
		return
	}
	if n.job.Stream != nil {
		n.addStream(snap.Stats.Bytes)
	}
	lasting := slices.DeleteFunc(slices.Clone(n.note.Losses), func(l snapshot.Loss) bool { return l.Emptied })
	var emptied []snapshot.Loss
	_, unmounted := n.archiver.Mounted()
	for i, counter := range n.counters {
		p, has := &n.note.Parts[i], func(path string) bool { return n.partOf(snapshot.PathIn(path)) == i }
		if n.taken != nil && snap.ExcludesMoreThan(*n.taken) {
			p.Tracker = loss.Tracker{}
		}
		known := len(p.Tracker.States) > 0 && p.Tracker.States[0].Tally.Items > 0
		if l, open := n.emptiedLoss(*p); open && !known && !n.job.AllowEmpty { // only a person can tell whether its files return
			l.Emptied = false
			lasting = append(lasting, l)
		}
		if slices.ContainsFunc(catalog.Texts(snap.Emptied), has) {
			if known {
				emptied = append(emptied, snapshot.Loss{Before: p.Before, Path: p.Path, Change: counter.Since(p.Tracker.States[0]), Emptied: true})
			}
			continue
		}
		allowed := counter.Tally().Bytes == 0 || slices.ContainsFunc(unmounted, has) // or else it would be in Emptied
		if sudden, found := p.Tracker.Observe(counter, 0); found && !allowed {
			lasting = append(lasting, snapshot.Loss{Before: p.Before, Path: p.Path, Change: sudden.Change})
		}
		p.Before = ""
	}
	open := n.accepted.Open(append(lasting, emptied...))
	if len(open) > snapshot.MaxLosses { // a device that may not read does not learn which were accepted elsewhere
		open = append(open[:snapshot.MaxLosses-1], open[len(open)-1])
	}
	if len(open) == 0 {
		open = nil
	}
	snap.Losses, n.note.Losses, n.note.Emptied, n.note.Always = open, open, snap.Emptied, n.accepted.Always
}

// save notes the census of an acknowledged backup. The census may be nil.
func (n *census) save(id string) {
	if n == nil {
		return
	}
	for i := range n.note.Parts {
		if p := &n.note.Parts[i]; p.Before == "" {
			p.Before = id
		}
	}
	n.note.Host, n.note.Newest = n.common.Host, id
	err := n.editCensuses(func(all []censusNote) []censusNote {
		all = slices.DeleteFunc(all, func(other censusNote) bool { return other.Job == n.note.Job })
		for i := range all { // the other jobs of the source go on from here
			if all[i].Source == n.note.Source {
				all[i].Losses, all[i].Emptied, all[i].Accepted, all[i].Newest = n.note.Losses, n.note.Emptied, nil, id
			}
		}
		return append(all, n.note)
	})
	if err != nil {
		n.Warn("cannot save what this backup holds, so the next one may not notice a sudden loss: %v", err)
	}
}
