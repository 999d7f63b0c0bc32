package offsite

import (
	"context"
	"errors"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/offsite/branch"
	"holdfast/offsite/destination"
	"holdfast/offsite/firstupload"
	"holdfast/offsite/layout"
)

// ErrVault says that the vault could not be read, so the copy may lack what is new.
var ErrVault = errors.New("the vault cannot be read")

// errUnserved says that no member has a release or its request. The copy does without it, and keeps its segments.
var errUnserved = errors.New("no member serves it")

// source is a vault as a run sees it. Shard, File and Fits are safe for concurrent use.
type source interface {
	// Plan reads the ledger. With an error the plan is nil, or may lack the newest entries.
	Plan(ctx context.Context) (*plan, error)
	// Permanent returns those of some releases for which the members vouch now.
	Permanent(ctx context.Context, releases []ident.CID) map[ident.CID]bool
	// Prepare is called with the objects that Shards and File will be asked for.
	Prepare(ctx context.Context, wanted []layout.Object) error
	// Shards returns the shard files of a segment's data rows.
	Shards(ctx context.Context, segment ident.CID) ([][]byte, error)
	// File returns a ledger file.
	File(ctx context.Context, o layout.Object) ([]byte, error)
	// Fits reports whether content can stand for a ledger file. Members have different certificates of one entry.
	Fits(o layout.Object, content []byte) bool
	// SegmentsOf returns the IDs and rows of those that a snapshot needs; none for a checkpoint.
	SegmentsOf(ctx context.Context, s snapshot) ([]segment, error)
}

// plan is what a copy must have.
type plan struct {
	At       time.Time // it has everything that was committed before
	Segments []segment // that a snapshot needs which is not deleted; the newest first
	Releases []release // that stand, final or not

	Uncommitted destination.Uncommitted // writes from before At that it lacks
	Snapshots   []snapshot              // deleted or not; those of a lane in their order
	Demands     map[ident.CID]demand    // by the entry of each snapshot, object or commit that is not deleted

	Chain    ledger.Chain
	Charters *branch.Charters   // those of Chain; a comparison adds those of other branches. Without them there is none
	Answered map[ident.CID]bool // see destination.Book.Answered

	Signer *firstupload.Signer // without it, a first upload has no note

	// The ledger's files. Each chain is stored in its order, so that the copy is a whole state at any upload time.
	Founding  []layout.Object   // the charters, and then the owner's lane
	Lanes     [][]layout.Object // of the devices
	Deletions [][]layout.Object // for each request: itself, its undos, and then its releases
}

// segment is one that the vault needs.
type segment struct {
	ID      ident.CID
	Rows    int
	RowSize int64
	Held    time.Time // the end of the longest hold on a snapshot that needs it; zero for none

	IsMetadata bool
}

// snapshot is a backup or a commit of buckets.
type snapshot struct {
	Entry   ident.CID
	Source  sourceID
	Height  int64
	Time    time.Time
	Deleted bool

	DeletedBy []ident.CID // the requests
	IsCommit  bool
}

// demand is what must be in a copy before an entry, beyond what the earlier entries of its lane demand.
type demand struct {
	Segments     []ident.CID
	Lenders      []ident.CID // the entries of other lanes up to which those introduce some of the segments
	Clock        int64       // the entry's; it orders the lanes among each other
	IsCheckpoint bool
}

// sourceID is what snapshots share that replace each other.
type sourceID struct {
	lane ident.PublicKey
	id   [16]byte
}

// release names the segments that one release frees.
type release struct {
	ID       ident.CID
	Segments []ident.CID
}

func (s segment) shards() []layout.Object {
	all := make([]layout.Object, s.Rows)
	for row := range all {
		all[row] = layout.Object{Kind: layout.Shard, ID: s.ID, Number: row}
	}
	return all
}

func (s segment) hasShard(test func(layout.Object) bool) bool {
	for row := range s.Rows {
		if test(layout.Object{Kind: layout.Shard, ID: s.ID, Number: row}) {
			return true
		}
	}
	return false
}

func (s segment) size() int64 { return int64(s.Rows) * s.RowSize }

func (p *plan) chains() [][]layout.Object {
	return slices.Concat([][]layout.Object{p.Founding}, p.Lanes, p.Deletions)
}

// only returns the ledger files that pass a test, and the segments of which a shard does.
func (p *plan) only(test func(layout.Object) bool) *plan {
	files := func(chain []layout.Object) []layout.Object {
		return slices.DeleteFunc(slices.Clone(chain), func(o layout.Object) bool { return !test(o) })
	}
	some := &plan{Founding: files(p.Founding)}
	for _, s := range p.Segments {
		if s.hasShard(test) {
			some.Segments = append(some.Segments, s)
		}
	}
	for _, chain := range p.Lanes {
		some.Lanes = append(some.Lanes, files(chain))
	}
	for _, chain := range p.Deletions {
		some.Deletions = append(some.Deletions, files(chain))
	}
	return some
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
