package backuprun

import (
	"context"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/vault/index"
	"holdfast/vault/object"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
)

// entryMaker prepares the entries of a run, and takes in those that have become final.
type entryMaker struct {
	entrySession
	subject  *subject
	archiver *archiver.Archiver
	dedup    *dedup
	refs     *references

	began  ident.CID           // the charter whose recipient and code the writer uses
	open   *round              // of the entry that is being filled
	own    int                 // how many segments the final entries have introduced
	placed [][]ident.PublicKey // who holds the shards of these
}

// entrySession is what the entryMaker uses of a Session.
type entrySession interface {
	Device() ident.PublicKey
	Later(work func() error)
	now() time.Time
	index() *index.Index
	history() *history.History
	sealSnapshot(snap snapshot.Snapshot) ([]byte, error)
}

// part is what can be finished into one entry's segments: a writer, or a checkpoint
// that was cut off from it.
type part interface {
	Stats() object.Stats
	Finish(ctx context.Context, sealedSnapshot []byte) (object.Commit, error)
}

// prepared is a commit whose shards are all on disk, with the entry that names them.
type prepared struct {
	snap snapshot.Snapshot
	own  *replica.Submission
	body ledger.SnapshotBody
	done object.Commit
}

// asCommitted returns p as its final entry has it. After a change of the charter, that may name fewer shards.
func (p prepared) asCommitted() (prepared, error) {
	body, err := ledger.ParseSnapshotBody(p.own.Body)
	if err != nil {
		return p, err
	}
	p.body = body
	for i, seg := range body.Segments {
		for shard, row := range seg.Placement {
			if row == ledger.Nowhere {
				p.done.Segments[i].Nodes[shard] = ident.PublicKey{}
			}
		}
	}
	return p, nil
}

// prepare makes the snapshot, places the metadata segment and collects the receipts.
// Introduced is the number of new segments, the metadata segment included. The order
// is a MUST: data segments, metadata segment, entry.
func (e *entryMaker) prepare(ctx context.Context, r *round, w part, snap snapshot.Snapshot, introduced int) (prepared, error) {
	if snap.Carried == nil {
		snap.End = snapshot.TimeOf(e.now())
	}
	if read := e.archiver.Read(); read != (snapshot.Span{}) && snap.Span().With(read) != snap.Span() {
		snap.Read = [2]snapshot.Time{read.From, read.To}
	}
	snap.Private = snap.Private || e.archiver.Private()
	st := w.Stats()
	snap.Stats.Added, snap.Stats.Stored = st.Added, st.Stored
	refs, err := e.refs.encode(ctx, introduced)
	if err != nil {
		return prepared{}, err
	}
	snap.Refs = ident.SumDagCBOR(refs)
	if head, ok := e.history().Head(e.Device()); ok {
		snap.Parent = head.CID
	}
	sealed, err := e.sealSnapshot(snap)
	if err != nil {
		return prepared{}, err
	}
	done, err := w.Finish(ctx, sealed)
	if err != nil {
		return prepared{}, err
	}
	body, err := r.body(done, sealed, refs)
	if err != nil {
		return prepared{}, err
	}
	body.Partial = e.subject.job.retag != nil || !e.subject.countsAsNewer(ctx, snap)
	encoded, err := body.Encode()
	if err != nil {
		return prepared{}, err
	}
	own := &replica.Submission{Entry: ledger.Entry{Kind: ledger.KindSnapshot, Source: e.subject.source()}, Body: encoded, Under: e.began}
	return prepared{snap, own, body, done}, nil
}

func (s session) sealSnapshot(snap snapshot.Snapshot) ([]byte, error) {
	signed, err := snapshot.SignSnapshot(s.Replica.Profile.Device, snap)
	if err != nil {
		return nil, err
	}
	plain, err := wire.Encode(signed)
	if err != nil {
		return nil, err
	}
	recipient, err := seal.ParseRecipient(s.Charter().Recipient)
	if err != nil {
		return nil, err
	}
	return seal.SealBytes(plain, recipient)
}

// takeOwn enters the commit into the local index, behind the answer: after settle its
// chunks are known. The index is a cache: the entry counts whether or not this succeeds.
func (e *entryMaker) takeOwn(l history.Link, b ledger.SnapshotBody, done object.Commit) error {
	segs, err := e.history().SegmentsOf(l, b, e.dedup.numbered)
	if err != nil {
		return err
	}
	e.history().Introduce(l.CID, segs)
	e.Later(func() error { return e.index().AddOwn(l.CID, e.Device(), segs, done.Index) })
	e.dedup.introduce(l, segs)
	e.own += len(segs)
	e.placed = append(e.placed, placedAt(done)...)
	return nil
}

// placedAt lists who holds the shards of each segment of a commit.
func placedAt(done object.Commit) (out [][]ident.PublicKey) {
	for _, seg := range done.Segments {
		out = append(out, seg.Nodes)
	}
	return out
}
