//go:build slow

package backuprun

import (
	"bytes"
	"fmt"
	"path/filepath"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/ledger"
)

// A machine that knows nothing reads one snapshot: it fetches the index parts that this one
// names, and no others; and all bodies at once.
func TestOnlyWantedPartsAreRead(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	m := newInterrupted(t)
	s := m.begin(t)
	const streams = 5
	var ids []string
	for i := range streams {
		r, err := Run(t.Context(), s, Backup{Name: fmt.Sprint(i), Stream: bytes.NewReader(bytesOf(uint64(i), 1000)), Program: "test"})
		if err != nil {
			t.Fatal(err)
		}
		ids = append(ids, r.ID())
	}
	s.Close()
	m.home.Cache = filepath.Join(t.TempDir(), "other")
	s = m.begin(t)
	links := s.Replica.History.Lanes[s.Replica.Device()]
	s.Replica.FetchBodies(t.Context(), links)
	for _, l := range links {
		if _, ok := s.Replica.History.CachedBody(l); !ok && l.Entry.Kind == ledger.KindSnapshot {
			t.Errorf("the body of entry %d was not fetched", l.Entry.Height)
		}
	}
	for i := range streams {
		wantFile(t, s, ids[i], fmt.Sprint("/", i), bytesOf(uint64(i), 1000))
		for at, l := range links {
			if done, err := s.Replica.Index.Done(l.CID); err != nil || done != (at <= i) {
				t.Errorf("after %d snapshots the part of entry %d is there: %v, %v", i+1, at+1, done, err)
			}
		}
	}
}
