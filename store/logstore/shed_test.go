package logstore

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

// wantShed checks that a log is whole and uncovered without a file, also after a restart.
func (f *fixture) wantShed(c Closing, text string) {
	f.t.Helper()
	for range 2 {
		got, err := f.read(c.Log)
		_, hasFile := f.files()[c.Log.String()]
		if err != nil || got != text || hasFile || !f.HasStub(c.Shard) || len(f.Uncovered(theVault)) != 1 || f.charged.Bytes != 0 {
			f.t.Fatalf("read %q, %v; files %q, charged %+v", got, err, f.files(), f.charged)
		}
		f.reopen()
	}
}

func TestAShedLogKeepsItsShardUntilItIsCovered(t *testing.T) {
	f, n := newFixture(t), logNumber(1)
	must(t, f.add(n, 0, "acknowledged"))
	first := f.close(n, "acknowledged", "")
	must(t, f.Shed(t.Context(), first))
	f.wantShed(first, "acknowledged")
	must(t, f.add(n, 0, "acknowledged")) // a writer repeats itself
	var last Closing
	for i := range 2 * maxClosings {
		last = f.close(n, "acknowledged", fmt.Sprint(i))
	}
	f.wantShed(first, "acknowledged")
	must(t, f.Cover(last))
	f.reopen()
	if got, err := f.read(n); err != nil || got != "acknowledged" || f.HasStub(first.Shard) || !f.HasStub(last.Shard) || len(f.files()) != 1 {
		t.Errorf("read %q, %v; files %q", got, err, f.files())
	}
}

func TestALogKeepsItsFileUnlessAShardHasItsBytes(t *testing.T) {
	f, n := newFixture(t), logNumber(1)
	must(t, f.add(n, 0, "acknowledged"))
	other := f.close(n, "ACKNOWLEDGED", "")
	must(t, f.Shed(t.Context(), other))
	must(t, os.WriteFile(filepath.Join(f.folder(), shedName(n)), nil, 0o600)) // as after a crash before the deletion
	f.reopen()
	if got, err := f.read(n); err != nil || got != "acknowledged" || f.HasStub(other.Shard) || len(f.files()) != 2 {
		t.Errorf("read %q, %v; files %q", got, err, f.files())
	}
}
