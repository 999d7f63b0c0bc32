package bucketview

import (
	"context"
	"crypto/rand"
	"errors"
	"sync"

	"holdfast/bucket/tablestore"
	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault/buckets/buckettree"
	"holdfast/vault/catalog"
	"holdfast/vault/replica"
)

// Served is all buckets of a vault for a mount. Each is listed only when it is first read. It is safe for concurrent use.
type Served struct {
	rep     *replica.Replica
	table   *Table // nil if the vault has none yet
	snaps   []catalog.Snapshot
	sources map[string]*lazy
}

// Serve reads the newest table, through a connection of its own that it makes like another.
func Serve(ctx context.Context, like *replica.Replica) (_ *Served, err error) {
	o := like.Options
	o.Adds, o.Reads, o.Serves = false, true, true
	s := &Served{sources: map[string]*lazy{}}
	if s.rep, err = replica.Open(ctx, like.Home, like.Name(), o); err != nil {
		return nil, err
	}
	if err := s.open(ctx); err != nil && !errors.Is(err, tablestore.ErrNoTable) {
		s.Close()
		return nil, err
	}
	return s, nil
}

func (s *Served) open(ctx context.Context) error {
	st, err := s.rep.Sync(ctx)
	if err != nil {
		return err
	}
	now := s.rep.Options.Now()
	if s.table, err = Open(ctx, s.rep, st); err != nil {
		return err
	}
	names, err := s.table.Names(ctx)
	for _, name := range names {
		l := &lazy{table: s.table, name: name}
		rand.Read(l.root[:])
		snap := catalog.Snapshot{Bucket: name, Open: true, Info: snapshot.Snapshot{Root: l.root, Private: true}}
		snap.Link.CID, snap.Link.Time = ident.SumRaw(l.root[:]), now
		s.snaps, s.sources[name] = append(s.snaps, s.table.describe(snap)), l
	}
	return err
}

// All returns a stand-in for each bucket, by name. Its time is when the table was read.
func (s *Served) All() []catalog.Snapshot { return s.snaps }

// Source returns the data of one of All.
func (s *Served) Source(name string) snapshot.Source { return s.sources[name] }

// Close is called when nothing reads any more.
func (s *Served) Close() {
	for _, l := range s.sources {
		if l.tree != nil {
			l.tree.Close()
		}
	}
	if s.table != nil {
		s.table.Close()
	}
	_ = s.rep.Close() // it has written caches only
}

// lazy is a bucket whose root has a name before it is listed.
type lazy struct {
	table *Table
	name  string
	root  seal.ChunkID

	mu   sync.Mutex
	tree *buckettree.Tree
}

func (l *lazy) listed(ctx context.Context) (_ *buckettree.Tree, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.tree == nil {
		l.tree, _, err = l.table.Tree(ctx, l.name)
	}
	return l.tree, err
}

func (l *lazy) Tree(ctx context.Context, id seal.ChunkID) ([]byte, error) {
	tree, err := l.listed(ctx)
	if err != nil {
		return nil, err
	}
	if id == l.root {
		id = tree.Root
	}
	return tree.Tree(ctx, id)
}

func (l *lazy) Chunks(ctx context.Context, rows []byte, f func(int, []byte) error) error {
	tree, err := l.listed(ctx)
	if err != nil {
		return err
	}
	return tree.Chunks(ctx, rows, f)
}

// Expect does nothing: a mount announces only large files, and reads ahead in those itself.
func (*lazy) Expect(seal.ChunkID) {}
