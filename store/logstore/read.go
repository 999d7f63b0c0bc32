package logstore

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"

	"holdfast/internal/ident"
	"holdfast/store"
	"holdfast/store/logs"
)

// piece is how much is read at a time.
const piece = 256 << 10

// Reader is an open log, or an open shard. It is for one goroutine.
type Reader struct {
	Size int64 // when it was opened
	gap  int64
	from interface {
		io.ReaderAt
		io.Closer
	}
}

// Section returns n bytes at off, which are within Size. It ends early if the file was cut meanwhile.
func (r Reader) Section(off, n int64) io.Reader { return io.NewSectionReader(r.from, r.gap+off, n) }

// Close closes the file.
func (r Reader) Close() error { return r.from.Close() }

// Open finds a log, or through its stub the shard that begins with it. The caller closes it.
func (s *Store) Open(ctx context.Context, vault ident.CID, n logs.Name) (Reader, error) {
	l := s.lane(laneID{vault, n.Lane})
	if l == nil {
		return Reader{}, logs.ErrNotFound
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.open(ctx, l.find(n))
}

func (l *lane) open(ctx context.Context, e *entry) (Reader, error) {
	if e.inShard() {
		r, err := l.store.OpenShard(ctx, e.closings[0].key(l.id.vault))
		r.Size = min(r.Size, e.size)
		return r, err
	}
	if e.size == 0 {
		return Reader{}, logs.ErrNotFound
	}
	f, err := os.Open(l.path(e.fileName()))
	if errors.Is(err, fs.ErrNotExist) {
		return Reader{}, logs.ErrNotFound
	}
	return Reader{Size: e.size, gap: e.layout.Gap, from: f}, err
}

// OpenShard opens a shard as if it were a log. One that is not on the shelf is logs.ErrNotFound.
func (s *Store) OpenShard(ctx context.Context, key store.Key) (Reader, error) {
	shard, err := s.config.Shards.Open(ctx, key)
	if errors.Is(err, store.ErrNotFound) {
		return Reader{}, logs.ErrNotFound
	}
	if err != nil {
		return Reader{}, err
	}
	d, err := key.Describes(shard.Info().Descriptor)
	if err != nil {
		return Reader{}, errors.Join(err, shard.Close())
	}
	return Reader{Size: d.RowSize(), from: &shardReader{Shard: shard, cid: d.Shards[key.Index]}}, nil
}

// shardReader reads verified ranges of a shard.
type shardReader struct {
	store.Shard
	cid   ident.CID
	proof bytes.Buffer
}

func (r *shardReader) ReadAt(p []byte, off int64) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	slice := store.Slice{Shard: r.cid, Size: r.Info().Size, Off: off, N: int64(len(p))}
	r.proof.Reset()
	if err := r.Slice(&r.proof, off, slice.N); err != nil {
		return 0, err
	}
	out := bytes.NewBuffer(make([]byte, 0, len(p)))
	if err := slice.Verify(out, &r.proof); err != nil {
		return 0, err
	}
	return copy(p, out.Bytes()), nil
}

// Equal reports whether two readers begin with the same n bytes. One that ends early is not equal.
func Equal(a, b io.Reader, n int64) (bool, error) {
	x, y := make([]byte, min(n, piece)), make([]byte, min(n, piece))
	for ; n > 0; n -= piece {
		x, y = x[:min(n, piece)], y[:min(n, piece)]
		_, err := io.ReadFull(a, x)
		if err == nil {
			_, err = io.ReadFull(b, y)
		}
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			return false, nil
		}
		if err != nil || !bytes.Equal(x, y) {
			return false, err
		}
	}
	return true, nil
}

// Copy writes n bytes at off to w.
func (r Reader) Copy(w io.Writer, off, n int64) error {
	if off+n > r.Size {
		return logs.ErrNotFound
	}
	done, err := io.CopyBuffer(struct{ io.Writer }{w}, r.Section(off, n), make([]byte, min(n+1, piece)))
	if err == nil && done < n {
		return logs.ErrNotFound
	}
	return err
}
