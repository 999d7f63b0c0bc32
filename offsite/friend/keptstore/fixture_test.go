//go:build slow

package keptstore

import (
	"errors"
	"io"
	"math"
	"path/filepath"
	"strings"
	"time"

	"holdfast/internal/ident"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
)

const day = 24 * time.Hour

// testClock shows the true time with an error, and doubts itself while that is not zero.
type testClock struct {
	truth time.Time
	off   time.Duration
}

func newClock() *testClock { return &testClock{truth: time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)} }

func (c *testClock) Now() time.Time    { return c.truth.Add(c.off) }
func (c *testClock) Latest() time.Time { return c.truth.Add(max(c.off, 0)) }

func (c *testClock) Passed() (time.Time, error) {
	if c.off != 0 {
		return time.Time{}, errors.New("the clock has jumped")
	}
	return c.truth, nil
}

type failer interface {
	Helper()
	Fatalf(string, ...any)
}

func must(t failer, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("%v", err)
	}
}

func newStore(t failer, parent string, c Clock) *Store {
	s := New(filepath.Join(parent, "space"), "an-id", c)
	must(t, s.Create())
	return s
}

func shardName(n int) string {
	vault, segment := ident.NewCID(ident.DagCBOR, [32]byte{1}), [32]byte{byte(n), byte(n >> 8), byte(n >> 16)}
	return layout.Object{Kind: layout.Shard, ID: ident.NewCID(ident.DagCBOR, segment)}.Name(vault)
}

func offerOf(bytes int64) func() (int64, error) { return func() (int64, error) { return bytes, nil } }

func upload(name, content string, until time.Time) Upload {
	return Upload{name, int64(len(content)), strings.NewReader(content), until, offerOf(math.MaxInt64 / 2)}
}

func contentOf(s *Store, v remote.Version) (string, error) {
	r, err := s.Read(v, 0, remote.ToEnd)
	if err != nil {
		return "", err
	}
	defer r.Close()
	p, err := io.ReadAll(r)
	return string(p), err
}
