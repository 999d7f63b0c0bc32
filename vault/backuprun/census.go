package backuprun

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/snapshot/loss"
	"holdfast/vault/catalog"
	"holdfast/vault/handover"
)

// This file applies the rule of sudden losses to a backup.

// mostParts is up to how many paths of a source each is judged alone.
const mostParts = 16

// census counts the files of one backup, and compares them with those of its predecessor.
type census struct {
	censusSession
	*subject
	paths    *pathNotes
	archiver *archiver.Archiver
	began    time.Time
	scope    snapshot.Scope // as far as it is known before the walk
	note     censusNote
	accepted catalog.Acceptance

	newSettings bool         // the last look may have had other paths or rules
	recounted   bool         // a part's state is that of a snapshot, which may have had other rules
	followsList bool         // the last look was of this job's previous list of files
	thin        map[int]bool // the parts of whose files too few were carried over

	inheritedBefore string // the state before the oldest loss that a source with backups of its own inherits now

	mu     sync.Mutex
	looks  []*loss.Look // for each of note.Parts
	looked time.Time    // when they began
	within []string     // the parts' paths in the snapshot

	awaited []awaited
	back    []snapshot.Loss // the open losses whose files this backup has

	replaced []awaited       // the open losses of the sources whose place this one has taken
	regained []snapshot.Loss // as in the last snapshot
}

// censusSession is what the census uses of a Session.
type censusSession interface {
	Warn(format string, args ...any)
	now() time.Time
	ownSnapshot(id string) catalog.Snapshot
	treesOf(ctx context.Context, snap catalog.Snapshot) (openTrees, error)
	limitWalk(ctx context.Context, snap catalog.Snapshot) (context.Context, context.CancelFunc)
}

// beginCensus returns nil for what is no backup. A backup never fails for its census: what cannot be read is warned of.
func beginCensus(ctx context.Context, s censusSession, sub *subject, paths *pathNotes, archiver *archiver.Archiver) *census {
	if sub.job.Carry != nil || sub.job.Object || len(sub.job.Objects) > 0 {
		return nil
	}
	n := &census{censusSession: s, subject: sub, paths: paths, archiver: archiver, began: s.now(), scope: sub.job.Archive.Scope(sub.given), thin: map[int]bool{}}
	notes := n.paths.notes.read().Jobs
	n.note = n.ownNote(notes)
	n.accepted = n.note.acceptance()
	for _, p := range n.note.Parts {
		n.within = append(n.within, folderOf(p.Path))
	}
	if n.newSettings = n.hasNewSettings(notes); n.newSettings {
		n.carry(n.earlierNotes(notes))
	}
	if n.CheckRead() == nil {
		if err := n.readLast(ctx, len(notes) > 0); err != nil && ctx.Err() == nil {
			n.Warn("cannot compare this backup with the last snapshot, so a sudden loss may go unnoticed: %v", err)
		}
		n.awaitReturns(ctx)
		n.awaitReplaced(ctx, notes)
	}
	if n.newSettings {
		n.noteInherited()
	}
	n.applyAcceptance()
	n.paths.wasEmptied = catalog.Texts(n.note.Emptied)
	n.beginLooks(n.now())
	return n
}

// beginLooks works on copies, so that a part whose look is not kept stays as it was.
func (n *census) beginLooks(now time.Time) {
	n.looks, n.looked = nil, now
	for _, a := range slices.Concat(n.awaited, n.replaced) {
		a.missing.Reset()
	}
	for _, p := range n.note.Parts {
		look := p.Tracker.Clone().Look(now, loss.Policy{Lessons: p.Lessons})
		look.Snapshot = p.Before
		look.Whole()
		n.looks = append(n.looks, look)
	}
}

// applyAcceptance takes in the losses that were intended. For its own paths, an accepted one is as good as AllowEmpty.
func (n *census) applyAcceptance() {
	here := catalog.Acceptance{Before: n.note.Accepted}
	for _, l := range n.note.Losses {
		if !n.accepted.Names(l) {
			continue
		}
		if !here.Names(l) && !n.accepted.SaysRestored(l) && !n.catalog().WasRestored(l) { // DecideLosses has taught the others
			n.note.teach(l)
		}
		for _, path := range catalog.Texts(n.note.Emptied) {
			if i := n.partOf(snapshot.PathIn(path)); l.Emptied && i >= 0 && string(n.note.Parts[i].Path) == string(l.Path) {
				n.paths.meant[snapshot.PathIn(path)] = true
			}
		}
	}
	n.note.Accepted = n.accepted.Lasting()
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

// nameIn returns the name of a path of the snapshot within a part. A part that is one file has the whole path.
func (n *census) nameIn(part int, path string) string {
	return strings.TrimPrefix(path, n.within[part])
}

func (n *census) itemOf(part int, path string, node *snapshot.Node) loss.Item {
	return loss.Item{Name: n.nameIn(part, path), Content: n.sums.of(node), Size: node.Size, Modified: node.MTime.Time(), Sound: isSoundDatabase(path, node)}
}

// isSoundDatabase also asks for a database's name. Otherwise a thief could pass off any encrypted file as one.
func isSoundDatabase(path string, node *snapshot.Node) bool {
	if !node.Database || node.Changed {
		return false
	}
	return slices.Contains([]string{".db", ".db3", ".sqlite", ".sqlite3"}, strings.ToLower(filepath.Ext(path)))
}

// addStored is an archiver.Options.Stored.
func (n *census) addStored(path string, node *snapshot.Node) {
	n.paths.sampler.add(path, node)
	n.add(path, node)
}

// add counts a file of this snapshot or of an earlier one.
func (n *census) add(path string, node *snapshot.Node) {
	i := n.partOf(path)
	if i < 0 {
		return
	}
	it := n.itemOf(i, path, node)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.looks[i].See(it)
	n.seeReplaced(it)
	if n.looks[i].Seeks() {
		n.looks[i].Meet(handover.Fingerprint(path, node.Size))
	}
	for _, a := range n.awaited {
		if a.part == i {
			a.missing.See(it)
		}
	}
}

// reset is an archiver.Options.ResetStored.
func (n *census) reset() { n.beginLooks(n.looked) }

func (n *census) addStream(size int64) { n.looks[0].See(loss.Item{Size: size}) }

// judge sets the Losses of the finished snapshot. The census may be nil.
func (n *census) judge(snap *snapshot.Snapshot) {
	if n == nil {
		return
	}
	if n.job.Stream != nil {
		n.addStream(snap.Stats.Bytes)
	}
	var found []snapshot.Loss
	for i := range n.looks {
		found = append(found, n.judgePart(i, snap)...)
	}
	lasting := slices.DeleteFunc(slices.Clone(n.note.Losses), func(l snapshot.Loss) bool { return l.Emptied })
	standing := slices.DeleteFunc(append(lasting, found...), n.isBack)
	slices.SortStableFunc(standing, func(a, b snapshot.Loss) int { return cmp.Compare(n.placeOf(a), n.placeOf(b)) })
	open := loss.Shorten(n.accepted.Open(standing), snapshot.MaxLosses, func(l snapshot.Loss) int64 { return l.Change.Size() })
	if len(open) == 0 {
		open = nil
	}
	snap.Losses, n.note.Losses, n.note.Emptied, n.note.Always = open, open, snap.Emptied, n.accepted.Always
	snap.Returned = n.returned()
	n.note.Returned = snap.Returned
	n.judgeReplaced(snap)
}

// placeOf orders losses by age. That of an emptied path is found again by each backup, and keeps its place.
func (n *census) placeOf(l snapshot.Loss) int {
	if i := slices.IndexFunc(n.note.Losses, l.IsAt); i >= 0 {
		return i
	}
	return len(n.note.Losses)
}

// judgePart returns the new losses of one part.
//
// An emptied path keeps the state from before. So the loss ends if the files return, and stays if others take their place.
func (n *census) judgePart(i int, snap *snapshot.Snapshot) (found []snapshot.Loss) {
	p, look := &n.note.Parts[i], n.looks[i]
	has := func(path string) bool { return n.partOf(snapshot.PathIn(path)) == i }
	if n.newSettings || n.recounted {
		n.leaveOut(i, snap)
	}
	n.leaveOutFolders(i, n.archiver.KeysLeftOut())
	held := look.Held()
	earlier, wasEmptied := n.note.emptiedLoss(*p)
	earlier = earlier.Lasting()
	if wasEmptied && held.Items == 0 && !n.job.AllowEmpty { // only a person can tell whether its files return
		found = append(found, earlier)
	}
	if emptied := catalog.Texts(snap.Emptied); slices.ContainsFunc(emptied, has) {
		if held.Items > 0 && !p.Always {
			found = append(found, n.lossOfEmptied(i, emptied))
		}
		return found
	}
	v := look.Finish()
	if n.newSettings && !n.followsList {
		look.Settle()
	}
	_, gone := n.archiver.Mounted()
	allowed := look.Tally.Bytes == 0 || slices.ContainsFunc(slices.Concat(gone, n.paths.unmounted), has) // or else it would be in Emptied
	if allowed {
		look.Forgive()
	} else {
		found = append(found, n.enter(p, v)...)
		n.noteReturns(i, v)
	}
	if wasEmptied && len(found) == 0 && slices.ContainsFunc(n.paths.unreturned, has) { // even if they are too few for a new alarm
		found = append(found, earlier)
	}
	p.Before, p.Tracker = "", *look.Clone()
	return found
}

// lossOfEmptied finishes the look of a part in which some paths are emptied. It judges the rest without them.
func (n *census) lossOfEmptied(i int, emptied []string) snapshot.Loss {
	p, look := n.note.Parts[i], n.looks[i]
	held := look.Held()
	n.leaveOutFolders(i, emptied)
	rest := look.Held()
	v := look.Finish()
	change := loss.Change{Before: held, After: look.Tally, Gone: max(0, held.Items-rest.Items, held.Items-look.Tally.Items)}
	hasRest := !slices.Contains(emptied, string(p.Path))
	isFolder := func(path string) bool { return n.partOf(snapshot.PathIn(path)) == i && !n.paths.wasDisk(path) }
	return snapshot.Loss{
		Before: p.Before, Path: p.Path, Change: change,
		Emptied: true, Disks: !slices.ContainsFunc(emptied, isFolder), Beyond: hasRest && v.Sudden != nil,
	}
}

// enter notes a verdict, and returns its loss.
func (n *census) enter(p *censusPart, v loss.Verdict) []snapshot.Loss {
	if v.Restored {
		p.Lessons = nil
		n.note.Losses = slices.Clone(n.note.Losses)
		for i, l := range n.note.Losses {
			if string(l.Path) == string(p.Path) {
				n.note.Losses[i].Change.Teaches = 0
			}
		}
	}
	if p.Always {
		return nil
	}
	l := snapshot.Loss{Before: p.Before, Path: p.Path}
	if !n.accepted.Covers(l) {
		n.note.News = loss.AddNews(n.note.News, cmp.Or(string(p.Path), "the backup")+" on "+n.common.Host, v.News)
	}
	if v.Sudden == nil {
		return nil
	}
	if l.Change = v.Sudden.Change; n.ownSnapshot(v.Sudden.Since.Snapshot).Link.CID.Defined() {
		l.Before = v.Sudden.Since.Snapshot
	}
	if n.note.Stream {
		l.Change = l.Change.OfOneItem()
	}
	return []snapshot.Loss{l}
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
	n.note.Newest = id
	err := n.paths.notes.edit(func(c *notesContent) {
		all := slices.DeleteFunc(c.Jobs, func(other censusNote) bool { return other.Job == n.note.Job })
		for i := range all { // the other jobs of the source go on from here
			if all[i].Source == n.note.Source {
				all[i].Losses, all[i].Emptied, all[i].Accepted, all[i].Newest = n.note.Losses, n.note.Emptied, n.note.Accepted, id
				all[i].Returned = n.note.Returned
			}
		}
		c.Jobs = append(all, n.note)
	})
	if err != nil {
		n.Warn("cannot save what this backup holds, so the next one may not notice a sudden loss: %v", err)
	}
}
