package backuprun

import (
	"context"
	"errors"
	"io"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
	"holdfast/vault/object"
)

// Carry makes a Backup commit a tree that comes from another snapshot. Of the Backup's other fields
// only Program, Count and those for checkpoints apply.
type Carry struct {
	// Info describes the snapshot, and must have Carried; see catalog.Snapshot.CarriedAs. The commit
	// fills in vault, lane, root, references and sizes.
	Info snapshot.Snapshot
	// List is the entry's source if Info is Within: paths do not tell lists apart.
	List [16]byte
	// KeepSource makes List the entry's source in any case. Copies from two vaults may share host and paths.
	KeepSource bool
	// Write stores the tree, and returns its root and its Files, Dirs, Others and Bytes. It is called
	// again, with another Store, if reused data turns out to be in a release. It may enter in Info what the tree lacks.
	Write func(ctx context.Context, to snapshot.Store) (seal.ChunkID, snapshot.Stats, error)
	// Barred are segments that the snapshot must not refer to: their chunks are stored again. A metadata
	// segment bars all segments of its entry. Session.Retire keeps later backups away from them.
	Barred map[ident.CID]bool
	// Deferred are retired segments that the snapshot may still refer to, because there is no room to store their
	// chunks again. It has no effect after another backup in the same session.
	Deferred map[ident.CID]bool
}

// CarryOf returns the Carry that replaces a snapshot of this vault. The copier says what to exclude, and may have a memory.
func CarryOf(v *catalog.View, why snapshot.Reason, c snapshot.Copier) *Carry {
	return &Carry{
		Info: v.Snapshot.CarriedAs(why), List: v.Snapshot.Link.Entry.Source,
		Write: func(ctx context.Context, to snapshot.Store) (seal.ChunkID, snapshot.Stats, error) {
			c.From, c.To, c.SameKeys = v, to, true
			return c.Copy(ctx, v.Snapshot.Info.Root)
		},
	}
}

func (k *Carry) bars(segment ident.CID) bool { return k != nil && k.Barred[segment] }

// describeCarried returns the description of the run's checkpoints, which hold no files.
func (s session) describeCarried(b Backup) (snapshot.Snapshot, error) {
	info := b.Carry.Info
	if info.Carried == nil || b.Carry.Write == nil {
		return info, errors.New("carry snapshot: its origin or its tree is missing")
	}
	origin := *info.Carried
	origin.Unfinished = true
	if origin.Lane == s.Device() {
		origin.Lane = ident.PublicKey{}
	}
	return snapshot.Snapshot{
		Vault: s.Vault(), Lane: s.Device(), Host: info.Host, Paths: info.Paths, Within: info.Within,
		Time: info.Time, End: info.End, Program: b.Program, Carried: &origin,
	}, nil
}

// reusing is a snapshot.Store that reuses what is stored already.
type reusing struct {
	sink
	dedup    *dedup
	splitter *object.Splitter
}

// SplitFile is File for a database whose original is in pieces.
func (r reusing) SplitFile(ctx context.Context, in io.Reader) (snapshot.Content, error) {
	return sink{r.w, r.splitter}.File(ctx, in)
}

// A copy finds the way around compressing again by these methods.
var (
	_ snapshot.FramedSource = (*catalog.View)(nil)
	_ snapshot.FramedSink   = reusing{}
)

func (r reusing) FramedFile(ctx context.Context, plain, frame []byte) (snapshot.Content, error) {
	c, err := r.w.FramedFile(ctx, plain, frame)
	return snapshot.Content(c), err
}

func (r reusing) Tree(ctx context.Context, p []byte) (seal.ChunkID, error) {
	return r.w.TreeBeside(ctx, p)
}

func (r reusing) Reuse(kind seal.Kind, id seal.ChunkID) (snapshot.Home, bool) {
	return r.dedup.homeOf(kind, id)
}

func (r reusing) Keep(home snapshot.Home) bool { return r.dedup.keep(home) }

// carry writes the tree into the commit.
func (sr *sourceReader) carry(ctx context.Context) (snapshot.Snapshot, error) {
	root, n, err := sr.subject.job.Carry.Write(ctx, sr.store)
	snap, origin := sr.subject.job.Carry.Info, *sr.subject.common.Carried
	origin.Unfinished = false
	snap.Vault, snap.Lane, snap.Program, snap.Parent, snap.Carried = sr.subject.Vault(), sr.subject.Device(), sr.subject.job.Program, ident.CID{}, &origin
	snap.OwnName = snap.OwnName && origin.Lane.IsZero()
	snap.Root, snap.Stats.Files, snap.Stats.Dirs, snap.Stats.Others, snap.Stats.Bytes = root, n.Files, n.Dirs, n.Others, n.Bytes
	return snap, err
}

// countsAsNewer reports whether automatic expiry may count a snapshot against the lower entries of its
// source. Members see only heights, so the body of any other is marked partial. In doubt it is false.
//
// SPEC: A carried snapshot's body is marked partial unless it is an import or a copy, and the last unmarked
// entry of its source, if there is one, is a carried snapshot of the same origin lane and an earlier time.
func (s *subject) countsAsNewer(ctx context.Context, snap snapshot.Snapshot) bool {
	origin := snap.Carried
	if snap.Partial || origin == nil {
		return !snap.Partial
	}
	if origin.Why != snapshot.Imported && origin.Why != snapshot.Copied {
		return false
	}
	source := s.source()
	for _, l := range slices.Backward(s.history().Lanes[s.Device()]) {
		if l.Entry.Kind != ledger.KindSnapshot || l.Entry.Source != source {
			continue
		}
		if partial, err := s.isPartial(ctx, l); err == nil && partial {
			continue
		}
		last, err := s.catalog().Open(ctx, l)
		before := last.Info.Carried
		return err == nil && before != nil && before.SameDevice(origin) && before.Time.Time().Before(origin.Time.Time())
	}
	return true
}

// freesSpace reports whether a backup replaces a snapshot so that data can be deleted.
func (b Backup) freesSpace() bool {
	if b.Carry == nil || b.Carry.Info.Carried == nil {
		return false
	}
	why := b.Carry.Info.Carried.Why
	return why == snapshot.Compacted || why == snapshot.Rewritten
}
