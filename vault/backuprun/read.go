package backuprun

import (
	"context"
	"io"
	"path"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/vault/content"
	"holdfast/vault/object"
)

// sourceReader turns what is backed up into a tree: paths, a stream, objects, or the tree of another snapshot.
type sourceReader struct {
	subject  *subject
	archiver *archiver.Archiver
	paths    *pathNotes
	store    snapshot.Store // takes a carried tree
	cutDumps []archiver.TornDatabase
}

func (s session) newSourceReader(sub *subject, archiver *archiver.Archiver, store snapshot.Store) *sourceReader {
	return &sourceReader{subject: sub, archiver: archiver, paths: newPathNotes(s, s.openNotes(), sub, archiver), store: store}
}

// tellExpected calls Backup.Expects.
func (sr *sourceReader) tellExpected(ctx context.Context) {
	if sr.subject.job.Expects == nil {
		return
	}
	var last snapshot.Stats
	if len(sr.subject.given) > 0 && !sr.paths.hasNewRules() {
		earlier, _ := sr.subject.earlier(ctx) // an estimate may be missing
		if n := len(earlier); n > 0 && !earlier[n-1].Info.Partial {
			last = earlier[n-1].Info.Stats
		}
	}
	sr.subject.job.Expects(last)
}

// archive reads the sources into the commit.
func (sr *sourceReader) archive(ctx context.Context) (snapshot.Snapshot, []snapshot.Unread, error) {
	if sr.subject.job.Carry != nil {
		snap, err := sr.carry(ctx)
		snap.Changes = nil // they are of another tree, or another history
		return snap, nil, err
	}
	snap := sr.subject.common
	if sr.subject.job.Stream != nil {
		return sr.stream(ctx, snap)
	}
	if len(sr.subject.job.Objects) > 0 {
		return sr.objects(ctx, snap)
	}
	sr.archiver.Options.WasMounted = sr.paths.wasMounted()
	sr.archiver.Options.NewRules = sr.paths.hasNewRules()
	sr.archiver.Options.MountPoints = sr.paths.mountPoints()
	sr.archiver.Options.AtMount = sr.paths.sampler.watchDisk
	sr.paths.watchGiven()
	var err error
	snap.Root, snap.Stats, snap.Unread, err = sr.archiver.Paths(ctx, sr.subject.given)
	if err == nil {
		snap.Emptied, snap.Omitted = sr.paths.emptied(ctx, snap.Stats), sr.archiver.Omitted()
		snap.Changes, snap.TornDatabases = sr.archiver.Changes(), sr.archiver.TornDatabases()
	}
	return snap, snap.Unread, err
}

func (sr *sourceReader) stream(ctx context.Context, snap snapshot.Snapshot) (snapshot.Snapshot, []snapshot.Unread, error) {
	r, sum := sr.subject.job.Stream, content.NewPlainSum(sr.subject.job.Object)
	var dump archiver.DumpWatch
	var err error
	snap.Root, snap.Stats, err = sr.archiver.Stream(ctx, sr.subject.job.Name, io.TeeReader(r, io.MultiWriter(sum, &dump)))
	if err == nil && snap.Stats.Bytes == 0 && !sr.subject.job.AllowEmpty {
		err = ErrEmptyStream
	}
	if sr.subject.job.Object && err == nil {
		snap.Object = sum.CID()
	}
	if dump.IsCut() && !sr.subject.job.Object {
		at, accepts := path.Clean("/"+sr.subject.job.Name), sr.archiver.Options.AcceptTorn
		db := archiver.TornDatabase{Path: at, OnDisk: at, IsDump: true}
		db.Accepted = accepts != nil && accepts(db)
		sr.cutDumps = []archiver.TornDatabase{db}
		snap.TornDatabases = []snapshot.Torn{{Path: []byte(at), Accepted: db.Accepted}}
	}
	return snap, nil, err
}

// sink lets an archiver write into the commit.
type sink struct {
	w        *object.Writer
	splitter *object.Splitter // nil splits nothing
}

func (k sink) File(ctx context.Context, r io.Reader) (snapshot.Content, error) {
	c, err := k.w.SplitFile(ctx, r, k.splitter)
	return snapshot.Content(c), err
}

func (k sink) Tree(ctx context.Context, p []byte) (seal.ChunkID, error) { return k.w.Tree(ctx, p) }
