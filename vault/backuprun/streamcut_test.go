//go:build slow

package backuprun

import (
	"context"
	"errors"
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/vault/catalog"
)

// ending is a reader that notes its end.
type ending struct {
	io.Reader
	over atomic.Bool
}

func (e *ending) Read(p []byte) (int, error) {
	n, err := e.Reader.Read(p)
	e.over.Store(err == io.EOF)
	return n, err
}

// Ctrl-C ends the program that writes a stream, and may arrive here only after the end of its pipe.
func TestStreamCutBySignal(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	m, half := newInterrupted(t), &ending{Reader: strings.NewReader("half a dump")}
	m.opts.Now = func() time.Time {
		if half.over.Load() {
			cancel()
		}
		return time.Now()
	}
	s := m.begin(t)
	if _, err := Run(ctx, s, Backup{Name: "dump", Stream: half, KeepBytes: 1}); !errors.As(err, new(*Interrupted)) {
		t.Fatalf("not interrupted: %v", err)
	}
	if _, err := s.Begin(t.Context()); err != nil { // it would finish a draft
		t.Fatal(err)
	}
	if snap, err := s.Catalog.Resolve(t.Context(), catalog.Latest, catalog.Filter{}); err == nil {
		t.Errorf("the latest snapshot has %d bytes", snap.Info.Stats.Bytes)
	}
}
