//go:build slow

package offline

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/vault/local"
	"holdfast/vault/vaulttest"
)

// newBucketWreck returns a copy of what vault/testdata/buckets-1.md describes.
func newBucketWreck(t testing.TB) *wreck {
	w := &wreck{TB: t, dir: t.TempDir()}
	vaulttest.Unpack(t, "../../vault/testdata/buckets-1.tar.zst", w.dir)
	kit, err := local.ReadKit(bytes.NewReader(w.read(filepath.Join(w.dir, "kit.txt"))))
	w.must(err)
	w.cfg = Config{Vault: kit.Vault, Entropy: kit.Entropy, Scratch: t.TempDir()}
	return w
}

// wantTable reads the newest state, whose objects in "shop" must be whole and as many as given.
func (w *wreck) wantTable(v *Vault, objects int64, doubt error) *Table {
	w.Helper()
	table, err := v.Table(w.Context(), time.Time{})
	w.must(err)
	w.Cleanup(table.Close)
	tally, err := table.Inspect(w.Context(), "shop", func(Loss) error { return nil })
	if w.must(err); tally.Files != objects || !tally.Whole() || !errors.Is(table.Doubt, doubt) {
		w.Errorf("%+v, doubt %v; want %d objects, doubt %v", tally, table.Doubt, objects, doubt)
	}
	return table
}

// loseCommits removes every trace of the newest commits but their logs.
func (w *wreck) loseCommits(n int) {
	all := w.open(1, 2, 3, 4).bucketCommits()
	for _, s := range all[len(all)-n:] {
		w.remove("ledger/*/entry/"+s.ID()+"*", w.shardsOf(s.meta))
	}
	w.remove("ledger/member.db")
}

// cutOpenLog takes the last byte from a node's row of the open log.
func (w *wreck) cutOpenLog(node int) {
	paths, _ := filepath.Glob(filepath.Join(w.volume(node), "logs/*/*/*"))
	for _, path := range paths {
		if stubs, _ := filepath.Glob(path + "_*"); len(stubs) == 0 && len(w.read(path)) > 0 {
			w.must(os.Truncate(path, int64(len(w.read(path))-1)))
		}
	}
}

func TestBucketsOnAnyTwoDisks(t *testing.T) {
	w := newBucketWreck(t)
	before := w.digest()
	for _, nodes := range [][]int{{1, 2}, {3, 1}, {1, 4}, {2, 3}, {4, 2}, {3, 4}} {
		v := w.open(nodes...)
		if table := w.wantTable(v, 17, nil); table.Rest || table.Commit.Device != "gateway" {
			t.Errorf("disks %v: %+v", nodes, table)
		}
	}
	if w.digest() != before {
		t.Error("the disks were changed")
	}
}

func TestBucketsAreNoSnapshotsAndNoDamage(t *testing.T) {
	w := newBucketWreck(t)
	for _, lost := range []string{"ledger/member.db", "ledger/*/entry"} {
		w.remove(lost)
		v := w.open(1, 3)
		c, err := v.Newest(t.Context())
		if w.must(err); len(v.Listed()) != 1 || len(c.Snapshots()) != 1 || len(c.Passed)+len(c.Closed)+len(c.Unfinished)+len(c.AfterGap) > 0 || c.Newer.Any() {
			t.Errorf("without %s: %d listed, %+v", lost, len(v.Listed()), c)
		}
		if f := v.Findings; f.Damaged+f.Gaps+f.Unexplained+f.Unclaimed+f.Foreign > 0 || !v.HasBuckets() {
			t.Errorf("without %s: %+v", lost, f)
		}
		w.wantTable(v, 17, nil)
	}
}

func TestLogsOfALostCommitAreFoundInShards(t *testing.T) {
	w := newBucketWreck(t)
	w.loseCommits(1)
	w.wantTable(w.open(2, 4), 17, nil)
	w.remove("logs/*/*/*_c*") // the markers "closed" and "covered"
	w.wantTable(w.open(2, 4), 17, nil)
}

func TestALostTakeoverIsNoticed(t *testing.T) {
	w := newBucketWreck(t)
	w.loseCommits(3) // the claim, the new epoch and one more
	w.wantTable(w.open(1, 2, 3, 4), 14, ErrNewerCommit)
}

func TestAnUnreadableCommitIsPassedOverWithDoubt(t *testing.T) {
	w := newBucketWreck(t)
	v := w.open(1, 2)
	all := v.bucketCommits()
	for segment := range v.readBody(all[len(all)-1].Link.CID).segments {
		w.remove(w.shardsOf(segment))
	}
	w.wantTable(w.open(1, 2), 14, ErrNewerCommit)
}

func TestAWriteThatMayBeAcknowledgedIsMissed(t *testing.T) {
	w := newBucketWreck(t)
	w.cutOpenLog(1)
	w.wantTable(w.open(1, 2), 16, ErrLastWrites)
	w.wantTable(w.open(1, 2, 3), 17, nil)

	// Only the fourth node has got the last write.
	at := w.wantTable(w.open(1, 2), 16, ErrLastWrites).snap.Tip().At
	for _, f := range w.open(1, 2, 3).findLogs(t.Context(), nil).Files {
		if f.Path != "" && f.Number == at.Log {
			w.must(os.Truncate(f.Path, f.Gap+int64(at.Offset)))
		}
	}
	if !w.wantTable(w.open(2, 3, 4), 16, nil).Rest {
		t.Error("the rest is not noted")
	}
	w.wantTable(w.open(3, 4), 16, ErrLastWrites)
	w.must(os.RemoveAll(filepath.Join(w.volume(2), "logs")))
	w.wantTable(w.open(2, 3, 4), 16, ErrLastWrites)
}

func TestBucketsAtATimeAreInDoubtOnlyAtTheirEnd(t *testing.T) {
	w := newBucketWreck(t)
	w.cutOpenLog(1)
	v := w.open(1, 2)
	for state, doubt := range map[string]error{"first": nil, "second": nil, "third": nil, "last": ErrLastWrites} {
		at, err := time.Parse(time.RFC3339, string(w.read(filepath.Join(w.dir, "states", state, "time"))))
		w.must(err)
		table, err := v.Table(t.Context(), at.Add(time.Second-1))
		w.must(err)
		_, err = bucket.Get(t.Context(), table, "shop", "gone")
		if table.Close(); !errors.Is(table.Doubt, doubt) || (err == nil) != (state == "first") {
			t.Errorf("%s: doubt %v; the deleted object: %v", state, table.Doubt, err)
		}
	}
}
