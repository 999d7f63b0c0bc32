package tablestore_test

import (
	"testing"

	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/bucket/tablestore/memvault"
)

func TestTheCountOfAQuotaSurvivesKillsAndTakeovers(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o, group := start(t, v, 1), objects{}, []byte("g\x00")
		counted := func(when string, want int64) {
			t.Helper()
			if q, err := table.QuotaOf(tablestore.Paged(t.Context(), g), group); err != nil || q == nil || q.Used != want || q.Limit != 5 {
				t.Fatalf("%s the quota is %+v, want %d used: %v", when, q, want, err)
			}
		}
		o.put(g, "g\x00a", 1)
		o.put(g, "gh\x00a", 1000)
		if err := g.SetQuota(t.Context(), group, 5); err != nil {
			t.Fatal(err)
		}
		g.commit()
		o.put(g, "g\x00b", 10)
		then := o.now()
		o.put(g, "g\x00a", 100)
		g.kill()
		g = start(t, v, 2, withWords(v))
		counted("after a takeover", 110)
		g.kill()
		g = start(t, v, 3, withWords(v), asOf(then))
		counted("after a takeover at a time", 11)
	})
}
