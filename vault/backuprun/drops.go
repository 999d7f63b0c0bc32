package backuprun

import (
	"context"
	"slices"
	"strings"

	"holdfast/internal/ident"
	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/vault/catalog"
	"holdfast/vault/news"
)

// This file gives a backup its predecessor, so that it can name what has dropped out or has rotted, and makes news of that.

// dropWatch follows one backup of paths. A nil one does nothing.
type dropWatch struct {
	session session
	subject *subject

	before catalog.Snapshot // Open if the predecessor can be read
	trees  openTrees        // of before, if no comparison has opened them; else nil
	cache  *traceCache      // in place of before, on a device that may not read; else nil
}

// watchDrops sets the archiver's Predecessor. Opened are the earlier trees that the archiver follows anyway.
func (s session) watchDrops(ctx context.Context, sub *subject, o *archiver.Options, opened map[ident.CID]*archiver.Previous) *dropWatch {
	if len(sub.given) == 0 {
		return nil
	}
	w := &dropWatch{session: s, subject: sub}
	if s.CheckRead() != nil {
		w.cache = openTraceCache(s.Replica.History.Dir, w.series())
		o.Predecessor = w.cache
		o.Traced = w.cache.add
		return w
	}
	w.before = sub.predecessor(ctx)
	if !w.before.Open {
		return w
	}
	info := w.before.Info
	tree := opened[w.before.Link.CID]
	if tree == nil {
		trees, err := s.treesOf(ctx, w.before)
		if err != nil {
			s.Warn("the last snapshot cannot be read, so this backup cannot name what has dropped out of it: %v", err)
			return w
		}
		w.trees = trees
		tree = archiver.NewPrevious(trees, info.Root, info.Span())
	}
	isOwn := w.before.Link.Entry.Lane == s.Device() && info.Carried == nil
	o.Predecessor = archiver.NewTreeTraces(tree, info, isOwn)
	return w
}

// series is the same for each backup that is compared with this one.
func (w *dropWatch) series() string {
	if job := jobName(w.subject.common.Tags); job != "" {
		return job
	}
	source := w.subject.source()
	return string(source[:])
}

// mostJobLookups limits the snapshots that are opened to find a job's last run.
const mostJobLookups = 64

// predecessor prefers a job's own last run, since two jobs may back up the same paths by different rules. The result is
// not Open if there is none.
func (s *subject) predecessor(ctx context.Context) catalog.Snapshot {
	job, source := jobName(s.common.Tags), s.source()
	otherSources := map[[16]byte]bool{}
	lookups := 0
	for _, l := range slices.Backward(s.history().Lanes[s.Device()]) {
		if job == "" || lookups == mostJobLookups {
			break
		}
		isGone := s.isForgotten(l.CID) || s.IsForeign(l.CID)
		if isGone || !l.MayBeBackup() || otherSources[l.Entry.Source] {
			continue
		}
		lookups++
		snap, err := s.catalog().Open(ctx, l)
		if err != nil {
			break
		}
		if !snap.Open || snap.Info.Partial {
			continue
		}
		if jobName(snap.Info.Tags) == job && snap.Info.Host == s.common.Host {
			return snap
		}
		otherSources[l.Entry.Source] = l.Entry.Source != source
	}
	last, _ := s.catalog().Predecessor(ctx, s.common, source) // the census warns of that
	return last
}

// addRemoved adds the paths that the job had, and no longer has. A list of files is no choice of a person.
func (w *dropWatch) addRemoved(to *archiver.Drops) {
	if w == nil || !w.before.Open || len(w.subject.job.Archive.Listed) > 0 {
		return
	}
	now := snapshot.NewScope(w.subject.given, nil)
	for _, path := range snapshot.Texts(w.before.Info.Paths) {
		if at := snapshot.SourcePath(path); !now.InGiven(at) && w.before.Link.Entry.Source != w.subject.source() {
			to.Add(archiver.Drop{Path: at, Reason: "it is no longer among the job's paths"})
		}
	}
}

// makeNews comes before the snapshot is stored, so no crash can leave a snapshot that lacks files without them.
//
// SPEC: For a job that is news too, unless one of its own patterns is the reason.
func (w *dropWatch) makeNews(notes archiver.Notes) {
	if w == nil {
		return
	}
	job, isJob := strings.CutPrefix(jobName(w.subject.common.Tags), "job:")
	if !isJob {
		return
	}
	found := news.BackupFindings{Job: job, Time: w.session.now(), Dropped: notes.Dropped.Count}
	for _, drop := range notes.Dropped.First {
		found.Drops = append(found.Drops, news.Drop(drop))
	}
	for _, file := range notes.Altered {
		if file.Untouched {
			found.Rotten = append(found.Rotten, file.Path)
		}
	}
	if err := news.DropBookIn(w.session.Replica.Home.VaultDir(w.session.Replica.Profile.Name)).Note(found); err != nil {
		w.session.Warn("what has dropped out of this backup cannot be saved as news: %v", err)
	}
}

// save makes this backup the next one's predecessor, on a device that may not read.
func (w *dropWatch) save() {
	if w == nil || w.cache == nil {
		return
	}
	if err := w.cache.save(); err != nil {
		w.session.Warn("the next backup cannot name what drops out of it: %v", err)
	}
}

func (w *dropWatch) close() {
	if w != nil && w.trees != nil {
		w.trees.Close()
	}
}
