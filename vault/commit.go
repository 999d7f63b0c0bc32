package vault

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/shardrpc"
	"holdfast/seal"
	"holdfast/vault/catalog"
	"holdfast/vault/history"
	"holdfast/vault/holders"
	"holdfast/vault/index"
	"holdfast/vault/object"
	"holdfast/vault/poll"
	"holdfast/vault/segments"
	"holdfast/vault/snapshot"
)

// commit is a backup under way: one entry after another, of which all but the last
// are checkpoints. One goroutine reads the sources; another one, which is the only
// one to use the session then, makes the entries.
type commit struct {
	*Session
	job      Backup
	archiver *snapshot.Archiver
	writer   *object.Writer
	end      func() // of the context that the writer works in
	growth   growth
	paths    *pathNotes
	census   *census                  // nil unless it is a backup of paths or of a stream
	common   snapshot.Snapshot        // what all snapshots of this run share
	given    []string                 // the paths to read
	open     *round                   // of the entry that is being filled
	before   segments.Numbered        // what the lane has introduced or borrowed so far and is still needed
	numbered int64                    // how many segments the lane has, released ones included
	own      int                      // of before, the segments of this run's checkpoints
	placed   [][]ident.PublicKey      // who holds the shards of these
	stored   ownSegments              // of it, those that chunks need not be sent again of
	partly   ownSegments              // of it, those that chunks are sent again of, but not for ever
	loans    loans                    // of it, those of other lanes
	doubted  unconfirmed              // of its shards, those that their holders may have lost
	unheard  map[ident.PublicKey]bool // of its holders, those that did not answer for their shards at the start
	reused   []index.Segment          // earlier segments that the snapshot refers to
	cut      *cutting                 // a checkpoint that is not final; nil: all that were begun are
	last     ident.CID                // the newest checkpoint of this run
}

// round is what one entry is made with: a nonce, and the nodes that were up when it
// was begun.
type round struct {
	*Session
	nonce  shardrpc.Nonce
	found  []p2p.Node
	nodes  map[ident.PublicKey]nodeOf
	placer *holders.Placer
	next   object.Next
}

// nodeOf is what a commit has to know of a holder.
type nodeOf struct {
	cert   ledger.NodeCertificate
	signed ident.Signed
}

// newCommit begins a commit on nodes that are up. Work is the context for what
// stores: it outlives ctx for a short while.
func (s *Session) newCommit(ctx context.Context, b Backup) (c *commit, work context.Context, err error) {
	if err := holders.CheckCode(s.Charter(), s.Charter().Coded()); err != nil {
		return nil, nil, fmt.Errorf("%w: %w", holders.ErrNoBackups, err)
	}
	nodes, err := s.Holders.FindNodes(ctx)
	if err != nil {
		return nil, nil, err
	}
	if err := s.CheckRecipient(ctx); err != nil {
		return nil, nil, err
	}
	c = &commit{Session: s, job: b.withDefaults()}
	c.growth.limit, c.growth.due = c.job.CheckpointBytes, make(chan struct{}, 1)
	if c.open, err = s.newRound(nodes); err != nil {
		return nil, nil, err
	}
	if c.common, c.given, err = s.describe(b); err != nil {
		return nil, nil, err
	}
	if err := c.loadOwn(ctx); err != nil {
		return nil, nil, err
	}
	c.FindForeign()
	if err := c.loadLent(ctx); err != nil {
		return nil, nil, err
	}
	c.leaveDropped(ctx)
	c.doubted = c.askLacking(ctx)
	c.findStored()
	c.limitRuns(mostReusedRuns - len(c.loans.segments))
	recipient, err := seal.ParseRecipient(s.Charter().Recipient)
	if err != nil {
		return nil, nil, err
	}
	work, c.end = c.outlive(ctx)
	c.writer, err = object.NewWriter(work, object.WriterConfig{
		Code: s.Charter().Coded(), Keys: s.Profile.Keys, Recipient: recipient, Index: s.Profile.Index.Recipient(),
		Nonce: c.open.nonce, Placer: c.open.next.Placer, Holder: s.Holder, Known: c.known,
		CheckReceipt: c.open.checkReceipt, Counters: b.Count, Enough: s.Holders.MinShards(), Stored: c.growth.add, Line: s.Line, Refusals: s.refusers(),
		Stragglers: s.Stragglers, Builders: s.Builders(), Borrow: func(id seal.ChunkID) (index.Place, bool) { return c.borrow(work, id) },
	})
	if err != nil {
		c.end()
		return nil, nil, err
	}
	b.Archive.Network = s.Charter().Network
	c.archiver = &snapshot.Archiver{Sink: sink{c.writer}, Options: b.Archive}
	c.paths = newPathNotes(c)
	return c, work, nil
}

// close ends the commit, however far it got.
func (c *commit) close() {
	if c.loans.reader != nil { // first: the writer waits for a segment that is being verified
		c.loans.reader.Close()
	}
	c.writer.Abort()
	c.end()
}

func (s *Session) newRound(nodes []p2p.Node) (*round, error) {
	var nonce shardrpc.Nonce
	if _, err := rand.Read(nonce[:]); err != nil {
		return nil, err
	}
	return s.roundWith(nonce, nodes), nil
}

func (s *Session) roundWith(nonce shardrpc.Nonce, nodes []p2p.Node) *round {
	r := &round{Session: s, nonce: nonce, found: nodes, nodes: map[ident.PublicKey]nodeOf{}}
	know := func(n p2p.Node) { r.nodes[n.Certificate.Node] = nodeOf{n.Certificate, n.Signed} }
	for _, n := range nodes {
		know(n)
	}
	r.placer = s.Holders.NewPlacer(r.nonce, nodes)
	s.Holders.AdmitLatecomers(r.placer, nodes, know)
	r.next = object.Next{Nonce: r.nonce, Placer: r.placer, CheckReceipt: r.checkReceipt}
	return r
}

// checkReceipt judges a holder's receipt as the members will.
func (r *round) checkReceipt(node ident.PublicKey, signed ident.Signed, shards []object.Held) error {
	n, ok := r.nodes[node]
	if !ok {
		return fmt.Errorf("receipt of node %s: no certificate", node.Short())
	}
	return r.checkReceiptOf(n, signed, shards)
}

func (r *round) checkReceiptOf(n nodeOf, signed ident.Signed, shards []object.Held) error {
	node := n.cert.Node
	if err := n.cert.ValidAt(r.Options.Now().Add(certificateLeft)); err != nil { // it was valid when the round began
		return err
	}
	v, err := ledger.VerifyReceipt(signed, n.cert.Vote, r.Vault())
	if err != nil {
		return err
	}
	want := make([]ledger.ReceiptShard, len(shards))
	for i, h := range shards {
		want[i] = ledger.ReceiptShard{Segment: h.Segment, Index: int64(h.Index), Shard: h.Payload}
	}
	switch {
	case v.Node != node || v.Device != r.Device() || v.Nonce != r.nonce || v.Charter != r.Charter().CID() || !slices.Equal(v.Shards, want):
		return fmt.Errorf("receipt of node %s: %w: it does not match this commit", node.Short(), ledger.ErrMismatch)
	case ledger.Time(v.Until).Before(r.Options.Now().Add(ledger.LeastLeft + timeToOffer)):
		return fmt.Errorf("receipt of node %s: %w: it ends at %v", node.Short(), ledger.ErrReceipt, ledger.Time(v.Until).UTC())
	case len(signed.Object) > receiptRoom*(1+len(shards)):
		return fmt.Errorf("receipt of node %s: %w: %d bytes for %d shards", node.Short(), ledger.ErrTooLarge, len(signed.Object), len(shards))
	}
	return nil
}

const (
	certificateLeft = time.Hour      // of a holder's certificate, for members to see the entry
	timeToOffer     = 24 * time.Hour // what a receipt has to last longer than members ask for
	receiptRoom     = 1 << 10        // bytes for each shard, and for the rest; most need a tenth
)

// part is what can be finished into one entry's segments: a writer, or a checkpoint
// that was cut off from it.
type part interface {
	Stats() object.Stats
	Finish(ctx context.Context, sealedSnapshot []byte) (object.Commit, error)
}

// prepared is a commit whose shards are all on disk, with the entry that names them.
type prepared struct {
	snap    snapshot.Snapshot
	entry   ledger.Entry
	body    ledger.SnapshotBody
	encoded []byte
	done    object.Commit
}

// finish makes the last entry, which is the snapshot.
func (c *commit) finish(ctx context.Context, snap snapshot.Snapshot) (Result, error) {
	introduced, err := c.writer.Flush(ctx)
	if err != nil {
		return Result{}, err
	}
	p, err := c.prepare(ctx, c.open, c.writer, snap, introduced+1)
	if err != nil {
		return Result{}, err
	}
	final, err := c.AppendWhile(ctx, c.Profile.Device, p.entry, p.encoded, func(err error) bool {
		return errors.Is(err, poll.ErrNoQuorum) && !poll.TurnedDown(err) && c.Line.WasAway(ctx)
	})
	if err != nil {
		return Result{}, err
	}
	r := Result{Final: final, Snapshot: p.snap, Durability: c.durabilityNow(ctx, c.open, p.done), Law: c.open.law(append(placedAt(p.done), c.placed...)), Segments: c.own + len(p.done.Segments), Silent: c.silent()}
	r.Refused = c.StandingOf(c.Heard()).Refused
	return r, c.takeOwn(final.Link, p.body, p.done)
}

// silent names the members that did not answer at the start, or were passed over since.
func (c *commit) silent() []string {
	names := c.StandingOf(c.Heard()).Silent
	for _, m := range c.Charter().Members {
		if c.Stragglers.PassedOver(m.Node) && !slices.Contains(names, m.Name) {
			names = append(names, m.Name)
		}
	}
	return names
}

// placedAt lists who holds the shards of each segment of a commit.
func placedAt(done object.Commit) (out [][]ident.PublicKey) {
	for _, seg := range done.Segments {
		out = append(out, seg.Nodes)
	}
	return out
}

// prepare makes the snapshot, places the metadata segment and collects the receipts.
// Introduced is the number of new segments, the metadata segment included. The order
// is a MUST: data segments, metadata segment, entry.
func (c *commit) prepare(ctx context.Context, r *round, w part, snap snapshot.Snapshot, introduced int) (prepared, error) {
	if err := c.rests(w); err != nil {
		return prepared{}, err
	}
	if snap.Carried == nil {
		snap.End = snapshot.TimeOf(c.Options.Now())
	}
	if read := c.archiver.Read(); read != (snapshot.Span{}) && snap.Span().With(read) != snap.Span() {
		snap.Read = [2]snapshot.Time{read.From, read.To}
	}
	snap.Private = snap.Private || c.archiver.Private()
	st := w.Stats()
	snap.Stats.Added, snap.Stats.Stored = st.Added, st.Stored
	refs, err := c.refs(ctx, introduced)
	if err != nil {
		return prepared{}, err
	}
	snap.Refs = ident.SumDagCBOR(refs)
	if head, ok := c.History.Head(c.Device()); ok {
		snap.Parent = head.CID
	}
	sealed, err := c.sealSnapshot(snap)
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
	body.Partial = c.job.retag != nil || !c.countsAsNewer(ctx, snap)
	encoded, err := body.Encode()
	if err != nil {
		return prepared{}, err
	}
	return prepared{snap, ledger.Entry{Kind: ledger.KindSnapshot, Source: c.source()}, body, encoded, done}, nil
}

// errNotFinal says that a snapshot would refer to a checkpoint that is in no certified entry.
var errNotFinal = errors.New("data stored earlier in this backup is not in a certified entry")

// rests checks what "durable" and "kept" rest on: all that a snapshot refers to is in the
// part that is made for it, or in certified entries of this lane. What stored names is; so
// are the checkpoints of this run, unless one was begun and is not final.
func (c *commit) rests(w part) error {
	if c.cut != nil && part(c.cut.part) != w {
		return errNotFinal
	}
	return nil
}

// source names what is backed up. A list that is too long to be named is another source than its
// folders, and than any other list in these: neither has all that the other one may have.
func (c *commit) source() [16]byte { return c.sourceID(c.job, c.common, c.given) }

func (s *Session) sourceID(job Backup, common snapshot.Snapshot, given []string) [16]byte {
	if job.retag != nil {
		return history.TagSource()
	}
	if history.IsObjectSource(job.source) {
		return job.source
	}
	if k := job.Carry; k != nil && (k.KeepSource || common.Within) {
		return k.List
	}
	paths := catalog.Texts(common.Paths)
	if common.Within {
		paths = given
	}
	return snapshot.SourceID(s.Profile.Keys, common.Host, paths)
}

// refs is the reference set: every segment that this snapshot introduces, those of
// the run's checkpoints, and those of earlier commits that hold its chunks, with the
// metadata segments that list them. A checkpoint's may hold some more: what is used
// by files that are not finished.
func (c *commit) refs(ctx context.Context, introduced int) (ledger.Raw, error) {
	used := c.stored.needed()
	maps.Copy(used, c.partly.needed())
	metas := map[ident.CID]bool{}
	for _, seg := range c.before.Segments {
		if used[seg.CID] {
			metas[c.before.Metas[seg.Entry]] = true
		}
	}
	maps.Copy(used, metas)
	c.reused = nil
	var numbers []int64
	for _, seg := range c.before.Segments {
		if used[seg.CID] {
			c.reused = append(c.reused, seg)
		}
		if used[seg.CID] && !c.loans.segments[seg.CID] {
			numbers = append(numbers, seg.Number)
		}
	}
	first := c.numbered
	for i := range introduced {
		numbers = append(numbers, first+int64(i))
	}
	own := c.fitRuns(ledger.NewSpans(numbers...), ledger.MaxSpans-len(c.loans.segments))
	set := c.withLent(ledger.Set{Lane: c.Device()}.With(c.Device(), ident.CID{}, own))
	return encodeSet(set, func() ledger.Set {
		base, err := segments.NewestSet(ctx, c.Replica, c.Device())
		if err != nil {
			c.Options.Log.Debug("the reference set is written in full", "error", err)
		}
		return base
	})
}

func (s *Session) sealSnapshot(snap snapshot.Snapshot) ([]byte, error) {
	signed, err := snapshot.SignSnapshot(s.Profile.Device, snap)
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

// body puts descriptors, holders and receipts together.
func (r *round) body(done object.Commit, sealed []byte, refs ledger.Raw) (ledger.SnapshotBody, error) {
	b := ledger.SnapshotBody{V: 1, Nonce: r.nonce, Sealed: sealed, Refs: refs}
	rows := map[ident.PublicKey]byte{}
	for _, seg := range done.Segments {
		n := ledger.NewSegment{Descriptor: seg.Descriptor, Placement: make([]byte, len(seg.Nodes))}
		for shard, node := range seg.Nodes {
			if node.IsZero() {
				n.Placement[shard] = ledger.Nowhere
				continue
			}
			row, ok := rows[node]
			if !ok {
				if len(b.Holders) >= ledger.Nowhere {
					return b, errors.New("more than 255 holders in one commit")
				}
				row = byte(len(b.Holders))
				rows[node] = row
				b.Holders = append(b.Holders, r.nodes[node].signed)
				b.Receipts = append(b.Receipts, done.Receipts[node])
			}
			n.Placement[shard] = row
		}
		b.Segments = append(b.Segments, n)
	}
	return b, nil
}

// takeOwn enters the commit into the local index, behind the answer: after settle its
// chunks are known. The index is a cache: the entry counts whether or not this succeeds.
func (c *commit) takeOwn(l history.Link, b ledger.SnapshotBody, done object.Commit) error {
	segs, err := c.History.SegmentsOf(l, b, c.numbered)
	if err != nil {
		return err
	}
	c.History.Introduce(l.CID, segs)
	c.Later(func() error { return c.Index.AddOwn(l.CID, c.Device(), segs, done.Index) })
	c.before.Add(l, segs)
	c.loans.metas.Store(l.CID, c.before.Metas[l.CID])
	c.numbered += int64(len(segs))
	c.stored.add(true, segs...)
	c.own += len(segs)
	c.placed = append(c.placed, placedAt(done)...)
	return nil
}

// law says who holds too much of what a commit has placed.
func (r *round) law(segments [][]ident.PublicKey) []string {
	return holders.Breaches(r.Charter().Coded(), r.placer.Candidates, segments)
}
