//go:build slow

package dbrestore

import (
	"reflect"
	"testing"
	"time"

	"holdfast/snapshot/dblog"
)

func TestEarlierSecondsJoinThoseThatHaveComeSince(t *testing.T) {
	sent := func(host string, ends ...int64) Database {
		d := Database{Name: "orders", Host: host}
		for i := 0; i < len(ends); i += 2 {
			d.Spans = append(d.Spans, dblog.Span{From: time.Unix(ends[i], 0), To: time.Unix(ends[i+1], 0)})
		}
		return d
	}
	earlier := listing{Machines: []Database{sent("new", 500, 600, 700, 800), sent("old", 100, 150, 180, 400), sent("expired", 10, 20)}}
	for name, c := range map[string]struct{ found, want []Database }{
		"it has gone on": {[]Database{sent("new", 700, 900)}, []Database{sent("new", 500, 600, 700, 900), sent("old", 210, 400)}},
		"after a break":  {[]Database{sent("new", 850, 900)}, []Database{sent("new", 500, 600, 700, 800, 850, 900), sent("old", 210, 400)}},
		"it is silent":   {nil, []Database{sent("new", 500, 600, 700, 800), sent("old", 210, 400)}},
	} {
		if got := earlier.join(c.found, time.Unix(200, 0)); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestAListingCountsUntilABaseGoesOutOfTurn(t *testing.T) {
	earlier := listing{Bases: []int64{2, 3, 4}}
	for _, c := range []struct {
		bases []int64
		want  bool
	}{{[]int64{2, 3, 4}, true}, {[]int64{3, 4, 5}, true}, {[]int64{2, 4, 5}, false}, {[]int64{2, 3}, false}, {[]int64{1, 2, 3, 4}, false}, {[]int64{5}, false}} {
		if earlier.leadsTo(c.bases) != c.want {
			t.Errorf("with the bases %v, it is not %v", c.bases, c.want)
		}
	}
}
