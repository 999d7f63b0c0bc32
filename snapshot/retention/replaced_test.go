package retention

import "testing"

func TestVersionsStayOrGoTogether(t *testing.T) {
	all := []Snapshot{{ID: "a", Tags: []string{"x"}}, {ID: "a2"}, {ID: "b"}, {ID: "b2"}, {ID: "c"}, {ID: "c2"}, {ID: "c3"}}
	for i := range all {
		all[i].Number, all[i].Original = int64(i+1), all[i].ID[:1]
	}
	for want, p := range map[string]Policy{
		"c c2 c3":      {Last: 1},
		"b b2 c c2 c3": {Last: 2},
		"a a2 c c2 c3": {Tags: [][]string{{"x"}}},
	} {
		if got := idsKept(p, all); got != want {
			t.Errorf("%+v keeps %q, not %q", p, got, want)
		}
	}
}
