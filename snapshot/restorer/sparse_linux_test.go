package restorer

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// Zeros become holes at the start, in the middle and at the end, also over a part that has other data there.
func TestSparseMakesHoles(t *testing.T) {
	some := snapshottest.DrawBytes(snapshottest.NewRandom(t), 100_000)
	data := slices.Concat(make([]byte, 5<<20), some, make([]byte, 6<<20), some, make([]byte, 6<<20+1))
	m := snapshottest.NewMemStore()
	m.ChunkSize = 700_001
	n := m.PutFile(t, "image", data)
	root := m.PutTree(t, n)
	part, _ := partName(&n)
	for _, c := range []struct {
		sparse      bool
		part        []byte
		least, most int64
	}{{false, nil, n.Size, 2 * n.Size}, {true, nil, 0, 1 << 20}, {true, some, 0, 1 << 20}} {
		o := Options{Target: t.TempDir(), Check: Check, Verify: true, Sparse: c.sparse, Counters: &snapshot.Counters{}}
		if c.part != nil {
			must(t, os.WriteFile(filepath.Join(o.Target, part), c.part, 0o600))
		}
		sum, path := restore(t, m, root, "", o), filepath.Join(o.Target, "image")
		if got, err := os.ReadFile(path); err != nil || !bytes.Equal(got, data) {
			t.Fatalf("other content: %v", err)
		}
		if room := blocks(t, path); room < c.least || room > c.most {
			t.Errorf("sparse %v: it takes %d bytes", c.sparse, room)
		}
		if sum.Bytes != n.Size || o.Counters.Passed() != n.Size {
			t.Errorf("%d bytes passed: %+v", o.Counters.Passed(), sum)
		}
	}
}
