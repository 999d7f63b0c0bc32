package buckettree

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/seal"
	"holdfast/snapshot"
)

// memoryRoom is how many bytes of entries, and of the spool, stay in memory.
const memoryRoom = 8 << 20

// Build lists the current objects of a bucket, and reads none of their content. A large list goes into a
// temporary file in dir; "" is the system's folder. The table should not change meanwhile. The caller closes the
// Tree, and then the table. The error is bucket.ErrNoBucket if there is no such bucket.
func Build(ctx context.Context, r table.Reader, name, dir string) (*Tree, error) {
	return build(ctx, r, name, &spool{dir: dir, room: memoryRoom})
}

func build(ctx context.Context, r table.Reader, name string, s *spool) (*Tree, error) {
	b := newBuilder(r, name, s)
	return b.finish(ctx, b.addCurrent(ctx))
}

func newBuilder(r table.Reader, name string, s *spool) *builder {
	return &builder{Tree: newTree(r, name, s), open: []*folder{{}}, uid: int64(max(0, os.Getuid())), gid: int64(max(0, os.Getgid()))}
}

// finish stores the root, unless adding the objects has failed.
func (b *builder) finish(ctx context.Context, err error) (*Tree, error) {
	if err == nil {
		err = b.leaveTo(ctx, 0)
	}
	if err == nil {
		b.Root, err = b.store(ctx, b.open[0])
		b.Newest = b.open[0].newest.Time()
		b.places.sort()
		err = cmp.Or(err, b.spool.finish())
	}
	if err != nil {
		b.Close()
		return nil, fmt.Errorf("list bucket %s: %w", b.Bucket, err)
	}
	return b.Tree, nil
}

// builder turns objects, in the order of their keys, into tree objects.
type builder struct {
	*Tree
	open     []*folder // from the root to that of the last key
	bulk     int       // of their pending entries
	uid, gid int64

	inVersions bool // the current objects are done
}

func (b *builder) addCurrent(ctx context.Context) error {
	for o, err := range bucket.Objects(ctx, b.table, b.Bucket, "") {
		if err = cmp.Or(err, context.Cause(ctx)); err != nil {
			return err
		}
		if err := b.add(ctx, o); err != nil {
			return fmt.Errorf("object %q: %w", o.Key, err)
		}
	}
	return b.leaveTo(ctx, 0)
}

func (b *builder) add(ctx context.Context, o *bucket.Object) error {
	folders, last := split(o.Key)
	if err := b.enter(ctx, folders); err != nil {
		return err
	}
	in := b.open[len(folders)]
	in.touch(snapshot.TimeOf(o.Modified))
	// SPEC: An empty object whose last part is empty only makes its folder.
	if last == "" && o.Size == 0 {
		return nil
	}
	e, err := b.file(ctx, last, o, o.Chunks)
	if err != nil {
		return err
	}
	b.settle(in, last, false)
	in.waiting = append(in.waiting, e)
	return b.makeRoom()
}

// file notes where the chunks of a version are, and returns its entry.
func (b *builder) file(ctx context.Context, name string, o *bucket.Object, chunks []table.Chunk) (entry, error) {
	var rows []byte
	for _, c := range chunks {
		if err := b.places.add(c); err != nil {
			return entry{}, err
		}
		rows = snapshot.AppendRow(rows, snapshot.Row{ID: c.ID, Length: int64(c.Size)})
	}
	var n snapshot.Node
	if err := n.SetContent(ctx, sink{b.Tree}, snapshot.Content{Rows: rows, Size: o.Size}); err != nil {
		return entry{}, err
	}
	b.Stats.Files, b.Stats.Bytes = b.Stats.Files+1, b.Stats.Bytes+o.Size
	modified := snapshot.TimeOf(o.Modified)
	return entry{[]byte(name), modified[0], modified[1], o.Size, n.Content, n.List}, nil
}

func (f *folder) touch(t snapshot.Time) {
	if slices.Compare(t[:], f.newest[:]) > 0 {
		f.newest = t
	}
}

// enter makes these the open folders below the root.
func (b *builder) enter(ctx context.Context, folders []string) error {
	same := 0
	for same < len(folders) && same+1 < len(b.open) && b.open[same+1].part == folders[same] {
		same++
	}
	if err := b.leaveTo(ctx, same); err != nil {
		return err
	}
	for _, part := range folders[same:] {
		b.settle(b.open[len(b.open)-1], part, true)
		b.open = append(b.open, &folder{part: part})
	}
	return nil
}

// settle names the waiting files of a folder that no namesake can follow once a part has come. Between the keys
// "a" and "a/b" lie only keys that begin with "a".
func (b *builder) settle(in *folder, part string, isFolder bool) {
	for len(in.waiting) > 0 {
		e := in.waiting[len(in.waiting)-1]
		own := string(e.name)
		name := nameOf(own, fileMark)
		if isFolder && own == part {
			name = escape(own, fileMark)
		} else if own != part && strings.HasPrefix(part, own) {
			return
		}
		if name != own {
			b.Escaped++
		}
		in.waiting, e.name = in.waiting[:len(in.waiting)-1], []byte(name)
		b.put(in, e)
	}
}

func (b *builder) put(in *folder, e entry) {
	in.pending, b.bulk = append(in.pending, e), b.bulk+e.bulk()
}

func (b *builder) makeRoom() error {
	if b.bulk < b.spool.room {
		return nil
	}
	b.bulk = 0
	for _, f := range b.open {
		if err := f.spill(b.spool); err != nil {
			return err
		}
	}
	return nil
}

// leaveTo stores the open folders that lie deeper than a level. The root is at level 0.
func (b *builder) leaveTo(ctx context.Context, level int) error {
	for i := len(b.open) - 1; i > level; i-- {
		f, parent := b.open[i], b.open[i-1]
		id, err := b.store(ctx, f)
		if err != nil {
			return err
		}
		name := b.folderName(i)
		if b.Stats.Dirs++; name != f.part {
			b.Escaped++
		}
		b.open = b.open[:i]
		b.put(parent, entry{name: []byte(name), seconds: f.newest[0], nanos: f.newest[1], size: -1, content: id[:]})
		parent.touch(f.newest)
	}
	return b.makeRoom()
}

func (b *builder) store(ctx context.Context, f *folder) (seal.ChunkID, error) {
	b.settle(f, "", false)
	for i := range f.pending {
		b.bulk -= f.pending[i].bulk()
	}
	return snapshot.StoreNodes(ctx, sink{b.Tree}, func(yield func(*snapshot.Node, error) bool) {
		for e, err := range f.sorted() {
			if !yield(b.node(e), err) {
				return
			}
		}
	})
}

// node gives everything to this user alone: an object has no owner or mode.
func (b *builder) node(e entry) *snapshot.Node {
	n := &snapshot.Node{Name: e.name, MTime: snapshot.Time{e.seconds, e.nanos}, UID: b.uid, GID: b.gid}
	if e.size < 0 {
		n.Type, n.Mode = snapshot.Dir, 0o700
		copy(n.Tree[:], e.content)
	} else {
		n.Type, n.Mode, n.Size, n.Content, n.List = snapshot.File, 0o600, e.size, e.content, e.list
	}
	return n
}
