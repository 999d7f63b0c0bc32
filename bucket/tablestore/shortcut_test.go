package tablestore_test

import (
	"maps"
	"strings"
	"testing"

	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/bucket/tablestore/memvault"
	"holdfast/internal/dev/effort"
)

// isFoundBy reads a prefix with a gateway's outline, and returns the bytes that this has fetched from segments.
func (m moment) isFoundBy(g *gateway, prefix string) int64 {
	g.t.Helper()
	l := &meteredLedger{Ledger: g.client}
	s, err := tablestore.SelectAt(g.Guiding(g.t.Context()), l, m.at, g.t.TempDir(), table.Selection{Prefixes: [][]byte{[]byte(prefix)}})
	if err != nil {
		g.t.Fatal(err)
	}
	defer s.Close()
	want := maps.Clone(m.objects)
	maps.DeleteFunc(want, func(key string, _ []byte) bool { return !strings.HasPrefix(key, prefix) })
	if want.areIn(g.t, s); !s.Complete {
		g.t.Fatalf("the rows of %q are not complete", prefix)
	}
	return l.bytes.Load()
}

func TestAPrefixIsReadWithoutTheBulkLoadAroundIt(t *testing.T) {
	effort.Slow(t)
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1), objects{}
		o.grow(g, "a", 12<<20)
		o.put(g, "m/1", 100)
		o.grow(g, "z", 12<<20)
		within := o.now()
		o.put(g, "m/2", 100)
		reads := v.Calls("Read")
		within.isFoundBy(g, "m/")
		if reads = v.Calls("Read") - reads; reads > 8 {
			t.Errorf("the open logs have taken %d reads", reads)
		}
		g.commitLogs()
		after := o.now()
		for _, dir := range []string{g.dir, t.TempDir()} {
			g.kill()
			g = start(t, v, 1, in(dir))
			if fetched := after.isFoundBy(g, "m/"); fetched > 8<<20 {
				t.Errorf("after a start, %d of 24 MiB were fetched", fetched>>20)
			}
			within.isFoundBy(g, "m/")
		}
	})
}
