package archiver

import (
	"context"
	"io"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// slowFirst stores a file that says "first" only when it is told to.
type slowFirst struct {
	snapshot.Sink
	proceed chan struct{}
}

func (s slowFirst) File(ctx context.Context, r io.Reader) (snapshot.Content, error) {
	p, err := io.ReadAll(r)
	if err != nil {
		return snapshot.Content{}, err
	}
	if string(p) == "first" {
		<-s.proceed
	}
	return s.Sink.File(ctx, strings.NewReader(string(p)))
}

// A checkpoint has the files that are finished behind one that is still read. Their source holds data.
func TestFilesBehindASlowOneCount(t *testing.T) {
	dir, m := t.TempDir(), snapshottest.NewMemStore()
	for name, text := range map[string]string{"a": "first", "b": "second", "c": "third"} {
		snapshottest.PutFile(t, filepath.Join(dir, name), text)
	}
	sink := slowFirst{m, make(chan struct{})}
	a := &Archiver{Sink: sink}
	var blank []string
	a.Options = Options{Workers: 2, Progress: func(e snapshot.Event) {
		if e.Action == snapshot.Done && strings.HasSuffix(e.Path, "/c") {
			_, blank = a.Bare()
			close(sink.proceed)
		}
	}}
	if _, _, _, err := a.Paths(t.Context(), []string{dir}); err != nil || len(blank) > 0 {
		t.Errorf("%q held no data, %v", blank, err)
	}
}
