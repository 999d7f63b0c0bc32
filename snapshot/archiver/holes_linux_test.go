package archiver

import (
	"bytes"
	"context"
	"io"
	"math/rand/v2"
	"os"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/snapshot/snapshottest"
)

// lookingSink calls look after the first MiB of a file.
type lookingSink struct {
	snapshot.Sink
	look func()
}

func (s lookingSink) File(ctx context.Context, r io.Reader) (snapshot.Content, error) {
	first, err := io.ReadAll(io.LimitReader(r, 1<<20))
	if err != nil {
		return snapshot.Content{}, err
	}
	s.look()
	return s.Sink.File(ctx, io.MultiReader(bytes.NewReader(first), r))
}

// lookingSource calls look after each chunk.
type lookingSource struct {
	snapshot.Source
	look func()
}

func (s lookingSource) Chunks(ctx context.Context, rows []byte, f func(int, []byte) error) error {
	return s.Source.Chunks(ctx, rows, func(i int, plain []byte) error {
		defer s.look()
		return f(i, plain)
	})
}

func TestProgressOfASparseFileFollowsItsData(t *testing.T) {
	const size = 64 << 20
	path, data := t.TempDir()+"/disk.img", make([]byte, 4<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(data)
	must(t, os.WriteFile(path, data, 0o600))
	must(t, os.Truncate(path, size))

	m, count, looks := snapshottest.NewMemStore(), new(snapshot.Counters), 0
	look := func() {
		if share := float64(count.Bytes.Load()) / float64(len(data)); share < 1 {
			if looks++; count.Passed() < int64(share*size)-1 || count.Passed() > int64(share*size)+1 {
				t.Errorf("%d bytes have passed with %.2f of the data", count.Passed(), share)
			}
		}
	}
	a := Archiver{Sink: lookingSink{m, look}, Options: Options{Counters: count}}
	root, _, _, err := a.Paths(t.Context(), []string{path})
	must(t, err)
	count = new(snapshot.Counters)
	r := restorer.Restorer{Source: lookingSource{m.Source(), look}, Options: restorer.Options{Target: t.TempDir(), Counters: count}}
	_, err = r.Restore(t.Context(), root, path)
	must(t, err)
	if looks < 2 {
		t.Errorf("progress was looked at %d times", looks)
	}
}
