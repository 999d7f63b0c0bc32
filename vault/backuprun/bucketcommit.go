package backuprun

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/p2p/shardrpc"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/object"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// Refusals of CommitBuckets. After these the entry is never final.
var (
	// ErrNoBuckets says that the vault's charter is of version 1.
	ErrNoBuckets = errors.New("buckets need a vault of version 2")
	// ErrNotNewest says that the lane's newest bucket commit is another than BucketCommit.After.
	ErrNotNewest = errors.New("this device has made another bucket commit since")
	// ErrNeedsReleased says that a segment of a bucket commit is being deleted.
	ErrNeedsReleased = errors.New("data that the commit needs is being deleted")
)

// BucketCommit is a state of the vault's buckets whose new segments are with their holders.
type BucketCommit struct {
	After    ident.CID              // the lane's newest bucket commit; zero if it has none
	Nonce    shardrpc.Nonce         // under which the holders have the new segments
	Closed   []object.CommitSegment // the new segments
	Needs    []ident.CID            // segments of earlier bucket commits, of any lane
	Manifest []byte
	Aside    bool // it lets no other commit expire
	Program  string
	Settings snapshot.Settings // of this machine; the commit carries them unless a recent entry has the same
}

// metaPatience is how long a bucket commit waits for a holder that is far behind the others.
const metaPatience = 5 * time.Second

// CheckBuckets returns why this device cannot write the vault's buckets, as of the last Sync.
func CheckBuckets(s *vault.Session) error {
	if !s.Replica.Charter().Upgraded() {
		return ErrNoBuckets
	}
	if r := s.Replica.Rights(); !r.CanWriteBuckets() {
		return fmt.Errorf("%w: writing buckets needs the right gateway or full, and its grant says %q", replica.ErrNoRight, r)
	}
	return s.Replica.CheckGrant()
}

// CommitBuckets makes a bucket commit final. Begin has to be called before. After an error that is none of its
// refusals, the next Begin of this machine may still make the entry final.
func CommitBuckets(ctx context.Context, opened *vault.Session, c BucketCommit) (history.Link, error) {
	s := sessionOf(opened)
	if err := CheckBuckets(s.Session); err != nil {
		return history.Link{}, err
	}
	s.recallClosing()
	for try := 1; ; try++ {
		began := s.Charter().CID()
		l, err := s.commitBucketsOnce(ctx, c)
		s.noteClosing(ctx, err)
		if try < maxAgain && s.isOutrun(ctx, began, err) { // the logs stay, and only the metadata is stored again
			continue
		}
		named := poll.NamedBy(err, ledger.ErrClosing)
		closing := errors.Is(err, replica.ErrGivenUp) && errors.Is(err, ledger.ErrClosing)
		switch {
		case closing && (len(named) == 0 || slices.ContainsFunc(named, func(id ident.CID) bool { return slices.Contains(c.Needs, id) })):
			return l, fmt.Errorf("%w: %w", ErrNeedsReleased, err)
		case try == maxAgain || !closing && !errors.Is(err, replica.ErrOvertaken):
			return l, err
		}
	}
}

// commitBucketsOnce is CommitBuckets until an interrupted entry comes first, or a segment that only fills a gap is closing.
func (s session) commitBucketsOnce(ctx context.Context, c BucketCommit) (history.Link, error) {
	// SPEC: A bucket commit is offered only on top of the commit that it follows.
	if s.newestBucketCommit() != c.After {
		return history.Link{}, ErrNotNewest
	}
	if err := s.Replica.CheckRecipient(ctx); err != nil {
		return history.Link{}, err
	}
	known, err := segments.OfBuckets(ctx, s.Replica)
	if err != nil {
		return history.Link{}, err
	}
	c = c.withoutIntroduced(known)
	c.Settings = s.dueSettings(c.Settings)
	refs, first, err := s.bucketRefs(ctx, c, known)
	if err != nil {
		return history.Link{}, err
	}
	body, err := s.bucketBody(ctx, c, refs)
	if err != nil {
		return history.Link{}, err
	}
	encoded, err := body.Encode()
	if err != nil {
		return history.Link{}, err
	}
	own := replica.Submission{Entry: ledger.Entry{Kind: ledger.KindSnapshot, Source: history.BucketSource()}, Body: encoded, Under: s.Charter().CID()}
	final, err := s.Replica.Submit(ctx, &own)
	if err != nil {
		return history.Link{}, err
	}
	if body, err = ledger.ParseSnapshotBody(own.Body); err != nil { // a new charter may have left out some holders
		return history.Link{}, err
	}
	s.noteSettings(final.Link.CID, c.Settings)
	if segs, err := s.Replica.History.SegmentsOf(final.Link, body, first); err == nil { // else its body is read again
		s.Replica.History.Introduce(final.Link.CID, segs)
	}
	return final.Link, nil
}

func (s session) newestBucketCommit() ident.CID {
	for _, l := range slices.Backward(s.Replica.History.Lanes[s.Device()]) {
		if l.IsBucketCommit() {
			return l.CID
		}
	}
	return ident.CID{}
}

// withoutIntroduced turns new segments that the vault has already into needed ones: members refuse a segment twice.
func (c BucketCommit) withoutIntroduced(known segments.Numbered) BucketCommit {
	introduced := make(map[ident.CID]bool, len(known.Segments))
	for _, seg := range known.Segments {
		introduced[seg.CID] = true
	}
	closed, fresh := c.Closed, map[ident.CID]bool{}
	c.Closed, c.Needs = nil, slices.Clone(c.Needs)
	for _, seg := range closed {
		if introduced[seg.CID] {
			c.Needs = append(c.Needs, seg.CID)
		} else if !fresh[seg.CID] {
			c.Closed, fresh[seg.CID] = append(c.Closed, seg), true
		}
	}
	c.Needs = slices.DeleteFunc(c.Needs, func(id ident.CID) bool { return fresh[id] })
	return c
}

// bucketBody places the metadata segment and collects the receipts.
func (s session) bucketBody(ctx context.Context, c BucketCommit, refs ledger.Raw) (ledger.SnapshotBody, error) {
	nodes, err := s.Holders.FindNodes(ctx)
	if err != nil {
		return ledger.SnapshotBody{}, err
	}
	r := s.roundWith(s.Charter().Coded(), c.Nonce, nodes)
	done, sealed, err := s.placeBucketMeta(ctx, r, c, refs)
	if err == nil {
		done, err = receiptRound{s, r}.addClosed(ctx, done, c.Closed)
	}
	if err != nil {
		return ledger.SnapshotBody{}, err
	}
	body, err := r.body(done, sealed, refs)
	body.Partial = c.Aside
	return body, err
}

// placeBucketMeta stores a snapshot with an empty tree and the manifest. Its index part lists no log.
func (s session) placeBucketMeta(ctx context.Context, r *round, c BucketCommit, refs ledger.Raw) (done object.Commit, sealed []byte, err error) {
	recipient, err := seal.ParseRecipient(s.Charter().Recipient)
	if err != nil {
		return done, nil, err
	}
	w, err := object.NewWriter(ctx, object.WriterConfig{
		Code: s.Charter().Coded(), Keys: s.Replica.Profile.Keys, Recipient: recipient, Index: s.Replica.Profile.Index.Recipient(), Nonce: r.nonce,
		Placer: r.placer, Holder: s.Holder, CheckReceipt: r.checkReceipt, Enough: s.Holders.MinShards(), Patience: metaPatience,
		Stragglers: s.Replica.Stragglers,
	})
	if err != nil {
		return done, nil, err
	}
	defer w.Abort()
	head, _ := s.Replica.History.Head(s.Device())
	now := snapshot.TimeOf(s.Replica.Options.Now())
	snap := snapshot.Snapshot{
		Vault: s.Vault(), Lane: s.Device(), Paths: [][]byte{}, Time: now, End: now, Parent: head.CID,
		Refs: ident.SumDagCBOR(refs), Partial: c.Aside, Program: c.Program, Manifest: c.Manifest, Settings: c.Settings,
	}
	snap.Host, _ = os.Hostname()
	if snap.Root, err = snapshot.StoreDirectory(ctx, sink{w: w}, nil); err != nil {
		return done, nil, err
	}
	if _, err := w.Flush(ctx); err != nil {
		return done, nil, err
	}
	if sealed, err = s.sealSnapshot(snap); err != nil {
		return done, nil, err
	}
	done, err = w.Finish(ctx, sealed)
	return done, sealed, err
}
