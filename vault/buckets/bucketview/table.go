package bucketview

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/locked"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/internal/system/linkguard"
	"holdfast/p2p/poll"
	"holdfast/seal"
	"holdfast/vault/buckets/buckettree"
	"holdfast/vault/buckets/commits"
	"holdfast/vault/catalog"
	"holdfast/vault/object"
	"holdfast/vault/replica"
)

// ErrStale says that a table was read from too few nodes to be sure of its end.
var ErrStale = errors.New("the newest writes may be missing, since too few nodes answer")

// leftoverAge is when the folder of a command that was killed is removed.
const leftoverAge = 24 * time.Hour

// Table is one state of a vault's buckets. It is safe for concurrent use, and its errors are those of package object.
type Table struct {
	// Doubt says why it may lack writes that were acknowledged; nil if it has all.
	Doubt error

	snap   *tablestore.Snapshot
	ledger *commits.Ledger
	rep    *replica.Replica
	dir    string
	writer string // the name of its device
	below  string // the objects whose keys lack this prefix were not loaded

	opening fan.LongLock
	locked  *locked.Set // nil until Locked is called
}

// Opener reads a state of the table, and keeps its rows in a folder.
type Opener func(ctx context.Context, l tablestore.Ledger, dir string) (*tablestore.Snapshot, error)

// Open reads the newest commit and its open logs, through a replica whose Sync has just given st. Nothing else may use
// the replica while the Table is read. The error may be tablestore.ErrNoTable.
func Open(ctx context.Context, rep *replica.Replica, st poll.Standing) (*Table, error) {
	return OpenWith(ctx, rep, st, tablestore.OpenNewest)
}

// OpenWith is Open for any state.
func OpenWith(ctx context.Context, rep *replica.Replica, st poll.Standing, open Opener) (*Table, error) {
	t := &Table{ledger: commits.AsOf(rep, st), rep: rep, dir: workFolder(rep)}
	var err error
	if t.snap, err = open(ctx, t.ledger, t.dir); err != nil {
		t.ledger.Close()
		if few := st.Enough(); few != nil && errors.Is(err, tablestore.ErrNoTable) {
			err = few
		}
		return nil, fmt.Errorf("open the buckets: %w", Classified(rep, err))
	}
	endsAtCommit := rep.Copy != nil // a copy has no open logs
	if t.writer = rep.History.DeviceName(t.snap.Commit.Lane); !t.snap.Complete && !endsAtCommit {
		t.Doubt = ErrStale
	}
	return t, nil
}

// workFolder returns where copies of the table are kept: in the cache or, if that cannot be written, "".
func workFolder(rep *replica.Replica) string {
	dir := filepath.Join(rep.Home.CacheDir(rep.Vault()), "buckets", "views")
	if linkguard.MkdirAll(dir, 0o700) != nil {
		return ""
	}
	leftovers, _ := os.ReadDir(dir) // they only take space
	for _, e := range leftovers {
		if info, err := e.Info(); err == nil && time.Since(info.ModTime()) > leftoverAge {
			_ = linkguard.RemoveAll(filepath.Join(dir, e.Name())) // a mount that still runs keeps its open files
		}
	}
	return dir
}

// Close removes the copy of the table, and leaves the replica open.
func (t *Table) Close() {
	t.ledger.Close()
	if t.locked != nil {
		t.locked.Close()
	}
	_ = t.snap.Close() // workFolder removes what stays
}

// Commit names the commit that the Table was read from.
func (t *Table) Commit() ident.CID { return t.snap.Commit.Entry }

// View implements table.Reader.
func (t *Table) View(ctx context.Context, read func(table.View) error) error {
	return t.snap.View(ctx, read)
}

// Read implements table.Reader.
func (t *Table) Read(ctx context.Context, chunks []table.Chunk, f func(int, []byte) error) error {
	return Classified(t.rep, t.snap.Read(ctx, chunks, f))
}

// Classified says of a table's error whether data is lost, out of reach or damaged, or this machine lacks its key.
func Classified(rep *replica.Replica, err error) error {
	switch {
	case LacksKeyFor(rep, err):
		return catalog.ErrOlderKeys
	case errors.Is(err, object.ErrLost), errors.Is(err, object.ErrOutOfReach):
		return err
	case errors.Is(err, seal.ErrChunk), errors.Is(err, seal.ErrSealed), errors.Is(err, tablestore.ErrMalformed), errors.Is(err, tablestore.ErrUnusable):
		return kinded{err, object.ErrUnreadable}
	case errors.Is(err, table.ErrUnavailable):
		return kinded{err, object.ErrOutOfReach}
	}
	return err
}

// LacksKeyFor reports whether nothing here decrypts something, on a machine that has missed a change of the vault's key.
// Such a machine cannot tell whether it is damaged.
func LacksKeyFor(rep *replica.Replica, err error) bool {
	inForce := func(id seal.Identity) bool { return id.Recipient().String() == rep.Charter().Recipient }
	return errors.Is(err, seal.ErrSealed) && !slices.ContainsFunc(rep.Profile.Identities, inForce)
}

// kinded is an error that also is of a kind, whose text it does not repeat.
type kinded struct {
	error
	kind error
}

func (k kinded) Unwrap() []error { return []error{k.error, k.kind} }

// Names lists the buckets, the internal ones too.
func (t *Table) Names(ctx context.Context) (names []string, err error) {
	err = t.View(ctx, func(v table.View) error {
		for b, err := range bucket.All(v, "") {
			if err != nil {
				return err
			}
			names = append(names, b.Name)
		}
		return nil
	})
	return names, err
}

// Tree lists a bucket's objects, and returns them with the snapshot that stands in for it. The caller closes the tree
// before the Table. The error may be bucket.ErrNoBucket.
func (t *Table) Tree(ctx context.Context, name string) (*buckettree.Tree, catalog.Snapshot, error) {
	tree, err := buckettree.Build(ctx, t, name, t.dir)
	if err != nil {
		return nil, catalog.Snapshot{}, err
	}
	return tree, t.describe(tree.Snapshot()), nil
}

func (t *Table) describe(s catalog.Snapshot) catalog.Snapshot {
	s.Link.Entry.Lane, s.Device, s.Doubt = t.snap.Commit.Lane, t.writer, t.Doubt
	return s
}
